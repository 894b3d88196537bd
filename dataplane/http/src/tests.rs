//! A port on loopback before a real front end. `rig` has both, and clients for HTTP and MQTT.

mod certificates;
mod connections;
mod document;
mod limits;
mod publishes;
mod requests;
mod retained;
mod rig;
mod rights;
