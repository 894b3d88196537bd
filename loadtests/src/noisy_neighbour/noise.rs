//! The load of the noisy tenant. Its clients send as fast as the broker reads, and come back when they are refused.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::Context as _;
use bytes::{Bytes, BytesMut};
use futures_util::future::try_join_all;
use serde::Serialize;
use serde_json::json;
use tessera_mqtt::{
    ClientId, Connect, Message, MqttString, Packet, PacketId, Password, Publish, Qos, Subscribe,
    SubscribeFilter, SubscriptionOptions, TopicName, Unsubscribe, UnsubscribeFilter, Will, encode,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::runtime::{Builder, Runtime};

use super::tenant::User;
use crate::client::Client;
use crate::client::VERSION;
use crate::http_client::HttpTarget;
use crate::target::Target;

/// Clients that do the same.
const CLIENTS: usize = 8;
/// The same over HTTP, where each waits for its response.
const HTTP_CLIENTS: usize = 64;
/// Bytes of one write, at least.
const WRITE_BYTES: usize = 4_096;
/// The payload of [`Shape::LargeStoredMessages`].
const PICTURE_BYTES: usize = 16_000_000;
/// The retained messages of each tenant in [`Shape::FirmwareOfManyTenants`].
const FIRMWARE_PIECES: u64 = 4;
const FIRMWARE_PIECE_BYTES: u64 = 512 << 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Shape {
    SmallPublishes,
    Connects,
    Subscribes,
    FanOut,
    RetainedScans,
    StoppedReaders,
    LongQueues,
    Wills,
    SharedGroups,
    Pings,
    LargePackets,
    LargeStoredMessages,
    Rest,
    HttpPublishes,
    /// One company has 40 tenants, whose devices fetch 2 MiB of retained firmware again and again.
    FirmwareOfManyTenants,
}

/// Running load. It has a thread of its own, so that the quiet tenant's clients do not wait for it in this process.
pub(super) struct Noise {
    runtime: Runtime,
    rounds: Arc<AtomicU64>,
}

/// What a client does after its CONNECT.
#[derive(Clone)]
enum Act {
    /// Sends these bytes again and again.
    Repeat(Bytes),
    /// Subscribes to everything and reads it.
    Read,
    /// Subscribes to everything and reads nothing.
    Stall { is_stored: bool },
    /// Starts a persistent session, reads so many bytes of what is retained, and closes the connection.
    Fetch(u64),
    /// Closes the connection.
    Leave { has_will: bool },
}

impl Noise {
    /// `users` has one for each of [`Shape::tenants`].
    pub(super) fn start(shape: Shape, users: &[&User]) -> anyhow::Result<Self> {
        let User { devices, api, http } = users.first().context("the load has no tenant")?;
        let acts = shape.acts()?.into_iter();
        let acts = Vec::from_iter(acts.flat_map(|(count, act)| vec![act; count]));
        let clients = users.iter().flat_map(|user| {
            let numbered = acts.iter().enumerate();
            numbered.map(|(at, act)| Ok((act.opening(&user.devices, at)?, act.clone())))
        });
        let clients = clients.collect::<anyhow::Result<Vec<_>>>()?;
        let runtime = Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()?;
        let rounds = Arc::<AtomicU64>::default();
        for (opening, act) in clients {
            let (address, rounds) = (devices.address.clone(), Arc::clone(&rounds));
            runtime.spawn(async move {
                loop {
                    // The broker may end a connection that is over a limit.
                    drop(act.run(&address, &opening, &rounds).await);
                    tokio::task::yield_now().await;
                }
            });
        }
        let api = api.as_ref().filter(|_| shape == Shape::Rest);
        for api in std::iter::repeat_n(api, CLIENTS).flatten() {
            let ((client, tenant), rounds) = (api.clone(), Arc::clone(&rounds));
            runtime.spawn(async move {
                loop {
                    drop(client.api().get_tenant(&tenant).await);
                    rounds.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        if shape == Shape::HttpPublishes {
            flood_http(
                &runtime,
                http.as_ref().context("the ready file has no http_url")?,
                &rounds,
            )?;
        }
        Ok(Self { runtime, rounds })
    }

    /// Returns how many writes and requests there were.
    pub(super) fn stop(self) -> u64 {
        self.runtime.shutdown_background();
        self.rounds.load(Ordering::Relaxed)
    }
}

impl Shape {
    /// Whether any broker can be given this load.
    pub(super) const fn is_mqtt(self) -> bool {
        !matches!(
            self,
            Self::Rest | Self::HttpPublishes | Self::FirmwareOfManyTenants
        )
    }

    /// How many tenants of one organization send this load.
    pub(super) const fn tenants(self) -> usize {
        if matches!(self, Self::FirmwareOfManyTenants) {
            40
        } else {
            1
        }
    }

    /// Stores what the load reads.
    pub(super) async fn prepare(self, users: &[&User]) -> anyhow::Result<()> {
        if self == Self::FirmwareOfManyTenants {
            try_join_all(users.iter().map(|user| store_firmware(user))).await?;
        }
        Ok(())
    }

    /// How many clients do what.
    fn acts(self) -> anyhow::Result<Vec<(usize, Act)>> {
        let flood = |bytes, qos| repeat(&[publish(message("t", bytes, qos)?)]);
        let churn = |filter| repeat(&[subscribe(filter, Qos::AtLeastOnce)?, unsubscribe(filter)?]);
        Ok(match self {
            Self::SmallPublishes => vec![(1, Act::Read), (CLIENTS, flood(16, Qos::AtMostOnce)?)],
            Self::Connects => vec![(CLIENTS, Act::Leave { has_will: false })],
            Self::Subscribes => vec![(CLIENTS, churn("a/+/b")?)],
            Self::FanOut => vec![(1, flood(16, Qos::AtMostOnce)?), (90, Act::Read)],
            Self::RetainedScans => {
                let retained = (0..10_000).map(|at| {
                    Ok(publish(Message {
                        retain: true,
                        ..message(&format!("r/{at}"), 16, Qos::AtMostOnce)?
                    }))
                });
                let retained = retained.collect::<anyhow::Result<Vec<_>>>()?;
                vec![(1, repeat(&retained)?), (CLIENTS, churn("+/+/none")?)]
            }
            Self::StoppedReaders | Self::LongQueues => {
                let is_stored = self == Self::LongQueues;
                vec![
                    (CLIENTS, Act::Stall { is_stored }),
                    (1, flood(256, Qos::AtLeastOnce)?),
                ]
            }
            Self::Wills => vec![(1, Act::Read), (CLIENTS, Act::Leave { has_will: true })],
            Self::SharedGroups => vec![
                (CLIENTS, churn("$share/g/t")?),
                (1, flood(16, Qos::AtMostOnce)?),
            ],
            Self::Pings => vec![(CLIENTS, repeat(&[Packet::PingReq])?)],
            Self::LargePackets => vec![
                (1, Act::Read),
                (CLIENTS, flood(1_000_000, Qos::AtLeastOnce)?),
            ],
            Self::LargeStoredMessages => {
                let picture = Message {
                    retain: true,
                    ..message("t", PICTURE_BYTES, Qos::AtLeastOnce)?
                };
                let away = Act::Stall { is_stored: true };
                vec![
                    (CLIENTS, Act::Read),
                    (CLIENTS, away),
                    (2, repeat(&[publish(picture)])?),
                ]
            }
            Self::Rest => Vec::new(),
            Self::HttpPublishes => vec![(1, Act::Read)],
            Self::FirmwareOfManyTenants => {
                vec![(4, Act::Fetch(FIRMWARE_PIECES * FIRMWARE_PIECE_BYTES))]
            }
        })
    }
}

impl Act {
    /// CONNECT, and the SUBSCRIBE of a reader.
    fn opening(&self, devices: &Target, number: usize) -> anyhow::Result<Bytes> {
        let client = ClientId::try_from(format!("noise-{number}").as_str())?;
        let mut connect = Connect::new(VERSION, Some(client));
        connect.clean_start = !matches!(self, Self::Stall { is_stored: true } | Self::Fetch(_));
        connect.keep_alive_seconds = 0;
        connect.username = devices
            .username
            .as_deref()
            .map(MqttString::try_from)
            .transpose()?;
        connect.password = devices.password.clone().map(Password::new);
        if matches!(self, Self::Leave { has_will: true }) {
            connect.will = Some(Will {
                message: message("will", 16, Qos::AtLeastOnce)?,
                delay_seconds: 0,
            });
        }
        let connect = Packet::Connect(Box::new(connect));
        match self {
            Self::Read => encoded(&[connect, subscribe("#", Qos::AtMostOnce)?]),
            Self::Stall { .. } | Self::Fetch(_) => {
                encoded(&[connect, subscribe("#", Qos::AtLeastOnce)?])
            }
            Self::Repeat(_) | Self::Leave { .. } => encoded(&[connect]),
        }
    }

    /// One connection.
    async fn run(&self, address: &str, opening: &[u8], rounds: &AtomicU64) -> std::io::Result<()> {
        let (mut reader, mut writer) = TcpStream::connect(address).await?.into_split();
        writer.write_all(opening).await?;
        let _connack = reader.read_u32().await?;
        rounds.fetch_add(1, Ordering::Relaxed);
        let bytes_max = if let Self::Fetch(bytes) = self {
            *bytes
        } else {
            u64::MAX
        };
        let reading = async {
            let mut reader = reader.take(bytes_max);
            tokio::io::copy(&mut reader, &mut tokio::io::sink())
                .await
                .map(drop)
        };
        match self {
            Self::Leave { .. } => Ok(()),
            Self::Stall { .. } => std::future::pending().await,
            Self::Read | Self::Fetch(_) => reading.await,
            Self::Repeat(bytes) => {
                let writing = async {
                    while writer.write_all(bytes).await.is_ok() {
                        rounds.fetch_add(1, Ordering::Relaxed);
                    }
                };
                tokio::join!(reading, writing).0
            }
        }
    }
}

async fn store_firmware(user: &User) -> anyhow::Result<()> {
    let piece = "x".repeat(FIRMWARE_PIECE_BYTES.try_into()?);
    let mut factory = Client::connect(&user.devices, "factory").await?;
    for at in 0..FIRMWARE_PIECES {
        factory.retain(&format!("firmware/{at}"), &piece).await?;
    }
    factory.disconnect().await
}

/// Half of the clients send single messages, and the others full batches.
fn flood_http(
    runtime: &Runtime,
    target: &HttpTarget,
    rounds: &Arc<AtomicU64>,
) -> anyhow::Result<()> {
    let message = json!({"topic": "t", "payload": "x".repeat(16)});
    let batch = json!({"messages": vec![&message; 100]});
    for (path, body) in [("/v1/messages", &message), ("/v1/messages/batch", &batch)] {
        let request = target.request(path, &body.to_string(), None)?;
        for _ in 0..HTTP_CLIENTS / 2 {
            let (target, request, rounds) = (target.clone(), request.clone(), Arc::clone(rounds));
            runtime.spawn(async move {
                loop {
                    if let Ok(mut client) = target.connect().await {
                        while client.send(&request).await.is_ok() {
                            rounds.fetch_add(1, Ordering::Relaxed);
                        }
                    }
                    tokio::task::yield_now().await;
                }
            });
        }
    }
    Ok(())
}

fn repeat(packets: &[Packet]) -> anyhow::Result<Act> {
    let once = encoded(packets)?;
    Ok(Act::Repeat(
        once.repeat(WRITE_BYTES.div_ceil(once.len())).into(),
    ))
}

fn encoded(packets: &[Packet]) -> anyhow::Result<Bytes> {
    let mut out = BytesMut::new();
    for packet in packets {
        encode(packet, VERSION, &mut out)?;
    }
    Ok(out.freeze())
}

fn message(topic: &str, bytes: usize, qos: Qos) -> anyhow::Result<Message> {
    Ok(Message {
        qos,
        ..Message::new(TopicName::try_from(topic)?, "x".repeat(bytes))
    })
}

fn publish(message: Message) -> Packet {
    let id = (message.qos > Qos::AtMostOnce).then_some(PacketId::MIN);
    Packet::Publish(Publish::new(message, id))
}

fn subscribe(filter: &str, qos: Qos) -> anyhow::Result<Packet> {
    let filter = SubscribeFilter::new(MqttString::try_from(filter)?, SubscriptionOptions::new(qos));
    Ok(Packet::Subscribe(Subscribe::new(
        PacketId::MIN,
        vec![filter],
    )))
}

fn unsubscribe(filter: &str) -> anyhow::Result<Packet> {
    let filter = UnsubscribeFilter::new(MqttString::try_from(filter)?);
    Ok(Packet::Unsubscribe(Unsubscribe::new(
        PacketId::MIN,
        vec![filter],
    )))
}
