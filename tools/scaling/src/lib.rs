//! The cost model: what a deployment costs on AWS, from measured requests, the templates and list prices.

pub mod costs;
pub mod prices;
