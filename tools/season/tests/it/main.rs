//! Seasons of a network on demand.

mod studio;
