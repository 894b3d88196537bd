//! The number of each kind of command.

pub(super) const EXPIRE: u8 = 4;
/// With one filter. Written by an earlier version.
pub(super) const SUBSCRIBE_ONE: u8 = 5;
pub(super) const UNSUBSCRIBE_ONE: u8 = 6;
pub(super) const CONFIRM_ONE: u8 = 7;
pub(super) const INSERT: u8 = 8;
pub(super) const ACKNOWLEDGE: u8 = 9;
pub(super) const MARK: u8 = 10;
pub(super) const PUBLISHING: u8 = 11;
pub(super) const PUBLISH_RECEIVED: u8 = 12;
pub(super) const PUBLISH_RELEASED: u8 = 13;
pub(super) const END_WILL: u8 = 16;
pub(super) const FORGET_WILL: u8 = 17;
pub(super) const UNREGISTER: u8 = 20;
pub(super) const STORE_SESSION: u8 = 22;
pub(super) const TAKE_SHARED: u8 = 23;
pub(super) const ATTACH: u8 = 24;
pub(super) const DETACH: u8 = 25;
pub(super) const SET_OFFLINE: u8 = 26;
pub(super) const SUBSCRIBE: u8 = 27;
pub(super) const UNSUBSCRIBE: u8 = 28;
pub(super) const CONFIRM: u8 = 29;
pub(super) const REMOVE_ENDED: u8 = 30;
pub(super) const ERASE: u8 = 32;
pub(super) const INSERT_ALL: u8 = 33;
pub(super) const BOUNDED: u8 = 34;
pub(super) const PUT_PART: u8 = 40;
pub(super) const REMOVE_PARTS: u8 = 41;
pub(super) const LOAD: u8 = 48;
pub(super) const FINISH_LOAD: u8 = 49;
