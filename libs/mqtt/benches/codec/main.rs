//! CPU time for each packet, to compare two versions of the codec: `cargo bench -p tessera-mqtt --bench codec`.
//!
//! Each line has the time of [`PACKETS`] packets, so its microseconds are nanoseconds per packet. Decoding includes one walk
//! over the packet's properties or filters.

#![expect(clippy::unwrap_used, reason = "a measurement that fails says where")]

mod cases;

use std::hint::black_box;

use bytes::BytesMut;
use criterion::{BatchSize, Criterion, Throughput, criterion_group, criterion_main};
use tessera_mqtt::{
    DecodeLimits, Decoder, ForwardedProperty, Packet, PacketId, PacketType, ProtocolVersion,
    PublishHeader, Qos, encode, encode_publish,
};

use crate::cases::Case;

/// Packets in one read buffer, and in one measurement of encoding.
const PACKETS: usize = 1_000;
/// The last part of the name of each line.
const NAME: &str = "tessera";

criterion_group!(codec, benches);
criterion_main!(codec);

fn benches(criterion: &mut Criterion) {
    for case in cases::all() {
        decode_bench(criterion, &case);
        encode_bench(criterion, case.name, |out| {
            encode(black_box(&case.packet), ProtocolVersion::V5, out).unwrap();
        });
    }
    // For a message on its way to one of many subscribers, no packet is built.
    let message = cases::message();
    let header = PublishHeader {
        qos: Qos::AtLeastOnce,
        packet_id: PacketId::new(7),
        ..PublishHeader::default()
    };
    encode_bench(criterion, "delivery", |out| {
        encode_publish(out, ProtocolVersion::V5, black_box(&message), &header).unwrap();
    });
}

fn decode_bench(criterion: &mut Criterion, case: &Case) {
    let bytes = case.bytes.repeat(PACKETS);
    let is_connect = case.packet.packet_type() == PacketType::Connect;
    let decode_all = |(decoder, buffer): &mut (Decoder, BytesMut)| {
        for _ in 0..PACKETS {
            // Each CONNECT comes on a connection of its own.
            if is_connect {
                *decoder = Decoder::server(DecodeLimits::DEFAULT);
            }
            let decoded = decoder.decode(buffer);
            walk(black_box(decoded.as_ref().unwrap().as_ref().unwrap()));
        }
    };
    let mut group = criterion.benchmark_group(format!("decode/{}", case.name));
    group.throughput(Throughput::Elements(PACKETS as u64));
    group.bench_function(NAME, |bencher| {
        let prepare = || (open_server(), BytesMut::from(bytes.as_slice()));
        bencher.iter_batched_ref(prepare, decode_all, BatchSize::PerIteration);
    });
    group.finish();
}

fn encode_bench(criterion: &mut Criterion, name: &str, write: impl Fn(&mut BytesMut)) {
    let mut out = BytesMut::with_capacity(4_096);
    let mut group = criterion.benchmark_group(format!("encode/{name}"));
    group.throughput(Throughput::Elements(PACKETS as u64));
    group.bench_function(NAME, |bencher| {
        bencher.iter(|| {
            for _ in 0..PACKETS {
                out.clear();
                write(&mut out);
                black_box(&out);
            }
        });
    });
    group.finish();
}

/// Reads each property or filter once.
fn walk(packet: &Packet) {
    if let Packet::Publish(publish) = packet {
        for property in &publish.properties {
            look_at(property);
        }
        black_box(publish.expiry_seconds);
    } else if let Packet::Subscribe(subscribe) = packet {
        for filter in &subscribe.filters {
            black_box(filter);
        }
    } else if let Packet::Connect(connect) = packet {
        for property in &connect.user_properties {
            black_box(property);
        }
        black_box(connect.session_expiry_seconds);
    }
}

fn look_at(property: ForwardedProperty<'_>) {
    match property {
        ForwardedProperty::PayloadFormat(format) => {
            black_box(format);
        }
        ForwardedProperty::ContentType(text) | ForwardedProperty::ResponseTopic(text) => {
            black_box(text);
        }
        ForwardedProperty::CorrelationData(data) => {
            black_box(data);
        }
        ForwardedProperty::User(name, value) => {
            black_box(name);
            black_box(value);
        }
    }
}

fn open_server() -> Decoder {
    let mut decoder = Decoder::server(DecodeLimits::DEFAULT);
    let mut connect = BytesMut::from(&b"\x10\x0d\0\x04MQTT\x05\x02\0\x3c\0\0\0"[..]);
    let packet = decoder.decode(&mut connect).unwrap();
    assert_eq!(
        packet.map(|packet| packet.packet_type()),
        Some(PacketType::Connect)
    );
    decoder
}
