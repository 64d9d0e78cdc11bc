//! An executable specification of lists, batches and output folders (`docs/design/lists.md`). It shares no code with the product.
//!
//! The model covers one team. Each method of [`Team`] takes full effect or none, and so does each row of a submission (rule 6).
//!
//! | rule | module |
//! | --- | --- |
//! | 1. Similar rows alone never join two lists. | `matching` |
//! | 2. A row is a patch. | `patch` |
//! | 3. Equal requests are paid once, and different requests are never substituted. | `plan` |
//! | 4. A job is bought only for a task that is still wanted. | `jobs` |
//! | 5. The plan is complete, and binding. | `submit`, `files` |

mod files;
mod jobs;
mod list;
mod matching;
mod patch;
mod plan;
mod state;
mod submit;

pub use files::{File, FileChange, Folder};
pub use list::{BatchId, Field, IMAGE_PREFIX, List, ListName, Row, Run, Target, Values, is_image, request};
pub use patch::Change;
pub use plan::{Object, Plan, RowPlan};
pub use state::{Asset, AssetId, Batch, State, Task, TaskId, Team, Version};
pub use submit::Cancelled;
