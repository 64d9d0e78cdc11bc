"""What schemathesis cannot read in the description: pictures, and rules that no schema can state."""

import base64
import sys
from pathlib import Path

import schemathesis
from hypothesis import strategies
from schemathesis.core.failures import Failure
from schemathesis.core.transport import Response
from schemathesis.openapi.checks import EnsureResourceAvailability, RejectedPositiveData

sys.path.insert(0, str(Path(__file__).parent))

from picture import picture  # noqa: E402  (the folder above must be known first)

# The formats of pictures in forms and in JSON.
schemathesis.openapi.format("binary", strategies.just(picture()))
schemathesis.openapi.format("byte", strategies.just(base64.b64encode(picture()).decode()))

# Words of answers that refuse what the description allows, and are right.
RIGHTLY_REFUSED = [
    "is not a cursor from an earlier response",
    "this is not the id of a batch or an asset",  # no batch has the id 0
    "set either the size or the height",
    "has no version",
    "is not a batch id",
    "is the same as `miners`",  # a task has both names of the field
    "has no prompt and no image",  # a list's file
    "as a list: ",
    "not a valid hotkey",  # its checksum is wrong
    "this `Idempotency-Key` was already used",
    "Prompt contains invalid characters",
    "Prompt is too short",  # without the spaces around it
    "the task has a text prompt",  # so it has no input image
    "this verdict has no image",
    "supported only by on-demand networks",  # the description is the same for a competition
    "has a tag of",  # a comma separates two, so no length of the text says it
    "has more than 32 tags",
    "has an empty tag",
    "replaces all tags",  # together with `add_tags` or `remove_tags`
    "is empty: give a value",
    "has no letter or digit to search for",
    "different words: search for at most",
    "of the names that `GET /v1/generators` lists",
    "no result of this task is by that generator",
    "must be a file's path as the task lists it",  # a signed URL needs a real task's file
]


@schemathesis.hook
def filter_failure(
    _context: schemathesis.HookContext, failure: Failure, _case: schemathesis.Case, response: Response
) -> bool:
    """Whether what schemathesis takes for a failure is one."""
    is_refusal = isinstance(failure, (RejectedPositiveData, EnsureResourceAvailability))
    return not is_refusal or not any(words in response.text for words in RIGHTLY_REFUSED)


@schemathesis.hook
def before_call(_context: schemathesis.HookContext, case: schemathesis.Case, _kwargs: dict) -> None:
    """Ends the test if the server is about to be given an address: it would connect there."""
    assert "://" not in str(case.body), case.body
