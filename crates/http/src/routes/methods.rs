//! The handlers of a path, by method.

use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::MethodFilter;

use crate::Server;
use crate::access::Known;

type Answer = Pin<Box<dyn Future<Output = Response> + Send>>;

/// A handler whose arguments are forgotten, so that the code around handlers is compiled once and not for each of them.
pub(crate) type Handle = Arc<dyn Fn(Request, Arc<Server>) -> Answer + Send + Sync>;

/// Any handler that is an async function.
pub(super) trait AsyncFn<T>: Handler<T, Arc<Server>, Future = Answer> + Sync {}

impl<T, H: Handler<T, Arc<Server>, Future = Answer> + Sync> AsyncFn<T> for H {}

/// The arguments of a handler, as axum lists them. One that needs its caller has [`Known`] second.
pub(super) trait Arguments {
    /// `()` if it needs none.
    type Caller;
}

/// An argument that needs no caller.
pub(super) trait Plain {}

impl Plain for State<Arc<Server>> {}
impl Plain for Request {}
impl<T> Plain for Path<T> {}

pub(super) trait Second {
    type Caller;
}

impl<T: Plain> Second for T {
    type Caller = ();
}
impl<C> Second for Known<C> {
    type Caller = C;
}

impl Arguments for ((),) {
    type Caller = ();
}
impl<M, A: Plain> Arguments for (M, A) {
    type Caller = ();
}
impl<M, A: Plain, B: Second> Arguments for (M, A, B) {
    type Caller = B::Caller;
}
impl<M, A: Plain, B: Second, C: Plain> Arguments for (M, A, B, C) {
    type Caller = B::Caller;
}
impl<M, A: Plain, B: Second, C: Plain, D: Plain> Arguments for (M, A, B, C, D) {
    type Caller = B::Caller;
}

/// The handlers of one path, which all take a caller of type `C`.
pub(super) struct Methods<C> {
    pub(super) handlers: Vec<(MethodFilter, Handle)>,
    caller: PhantomData<C>,
}

pub(super) fn get<T: Arguments>(handler: impl AsyncFn<T>) -> Methods<T::Caller> {
    Methods::NONE.and_get(handler)
}

pub(super) fn post<T: Arguments>(handler: impl AsyncFn<T>) -> Methods<T::Caller> {
    Methods::NONE.post(handler)
}

pub(super) fn delete<T: Arguments>(handler: impl AsyncFn<T>) -> Methods<T::Caller> {
    Methods::NONE.and_delete(handler)
}

impl<C> Methods<C> {
    const NONE: Self = Self { handlers: Vec::new(), caller: PhantomData };

    pub(super) fn and_get<T: Arguments<Caller = C>>(self, handler: impl AsyncFn<T>) -> Self {
        self.on(MethodFilter::GET, handler)
    }

    pub(super) fn and_delete<T: Arguments<Caller = C>>(self, handler: impl AsyncFn<T>) -> Self {
        self.on(MethodFilter::DELETE, handler)
    }

    pub(super) fn post<T: Arguments<Caller = C>>(self, handler: impl AsyncFn<T>) -> Self {
        self.on(MethodFilter::POST, handler)
    }

    pub(super) fn put<T: Arguments<Caller = C>>(self, handler: impl AsyncFn<T>) -> Self {
        self.on(MethodFilter::PUT, handler)
    }

    pub(super) fn patch<T: Arguments<Caller = C>>(self, handler: impl AsyncFn<T>) -> Self {
        self.on(MethodFilter::PATCH, handler)
    }

    fn on<T>(mut self, method: MethodFilter, handler: impl AsyncFn<T>) -> Self {
        self.handlers.push((method, handle(handler)));
        self
    }
}

/// Forgets the arguments of a handler.
pub(super) fn handle<T>(handler: impl AsyncFn<T>) -> Handle {
    Arc::new(move |request, server| handler.clone().call(request, server))
}
