//! What travels on a connection: frames, and the queue from which they are written.

mod frame;
#[cfg(test)]
mod golden;
mod hello;
mod reader;
mod write_queue;

pub use frame::Service;
pub(crate) use frame::{Frame, FrameError, Outcome};
pub(crate) use hello::{Hello, HelloError, PROTOCOLS, lane_code, read_lane};
pub(crate) use reader::FrameReader;
pub(crate) use write_queue::WriteQueue;
