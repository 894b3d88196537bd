use std::collections::BTreeMap;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::served::{ReceivedCall, Served};
use crate::wire::FrameReader;

const LIMITS: LaneLimits = LaneLimits {
    calls_max: 5,
    bytes_max: 100,
    body_bytes_max: 150,
    waiting_max: 8,
    deadline: Duration::from_secs(2),
};

fn request(body: Vec<u8>) -> Request {
    Request {
        service: Service::Engine,
        body: body.into(),
    }
}

/// What the calls have written.
fn written(calls: &mut Calls) -> Vec<Frame> {
    let mut out = WriteQueue::default();
    calls.take_output(&mut out);
    frames(out)
}

fn frames(mut out: WriteQueue) -> Vec<Frame> {
    let mut reader = FrameReader::new(LIMITS.body_bytes_max);
    let mut frames = Vec::new();
    while !out.is_empty() {
        let space = reader.space();
        let count = space.len().min(out.chunk().len());
        space[..count].copy_from_slice(&out.chunk()[..count]);
        out.advance(count);
        reader.filled(count);
        while let Some(frame) = reader.next_frame().unwrap() {
            frames.push(frame);
        }
    }
    frames
}

fn poll(calls: &mut Calls, number: usize) -> Poll<Result<Bytes, CallError>> {
    calls.poll_answer(number, Waker::noop())
}

fn answer(call: u64, answer: &[u8]) -> Frame {
    Frame::Response {
        call,
        outcome: Outcome::Answered,
        answer: Bytes::copy_from_slice(answer),
    }
}

fn connected() -> Calls {
    let mut calls = Calls::new(LIMITS, Duration::ZERO);
    calls.connected();
    calls
}

#[test]
fn the_first_call_of_a_lane_gets_its_whole_time_however_long_the_node_has_run() {
    let opened_at = Duration::from_hours(1);
    let mut calls = Calls::new(LIMITS, opened_at);
    let number = calls.begin(request(vec![1])).unwrap();
    calls.connected();
    assert!(poll(&mut calls, number).is_pending());
    let late = calls.handle_timeout(opened_at + LIMITS.deadline / 2);
    assert_eq!(late.map(|callers| callers.len()), Ok(0));
    let late = calls.handle_timeout(opened_at + LIMITS.deadline);
    assert_eq!(late.map(|callers| callers.len()), Ok(1));
}

#[test]
fn calls_wait_for_the_connection_and_for_room_in_the_window() {
    let mut calls = Calls::new(LIMITS, Duration::ZERO);
    let numbers: Vec<_> = (0..8)
        .map(|_| calls.begin(request(vec![1; 30])).unwrap())
        .collect();
    assert_eq!(calls.begin(request(vec![])), Err(CallError::Full));
    assert_eq!(written(&mut calls), []);
    calls.connected();
    assert_eq!(written(&mut calls).len(), 3, "100 bytes");
    calls.handle_frame(answer(0, b"one")).unwrap();
    assert_eq!(written(&mut calls).len(), 1);
    assert_eq!(
        poll(&mut calls, numbers[0]),
        Poll::Ready(Ok("one".as_bytes().into()))
    );
    assert_eq!(poll(&mut calls, numbers[1]), Poll::Pending);
}

#[test]
fn a_request_that_no_window_could_take_is_refused_or_goes_alone() {
    let mut calls = connected();
    let refused = calls.begin(request(vec![0; 151]));
    assert_eq!(
        refused,
        Err(CallError::TooLong {
            length: 151,
            max: 150
        })
    );
    calls.begin(request(vec![0; 150])).unwrap();
    calls.begin(request(vec![0; 1])).unwrap();
    assert_eq!(written(&mut calls).len(), 1);
}

#[test]
fn a_call_that_nobody_waits_for_keeps_its_place_until_it_is_answered() {
    let mut calls = connected();
    let long = calls.begin(request(vec![0; 100])).unwrap();
    let dropped = calls.begin(request(vec![0; 60])).unwrap();
    let next = calls.begin(request(vec![0; 70])).unwrap();
    calls.forget(dropped);
    calls.forget(long);
    assert_eq!(written(&mut calls).len(), 1, "the window is still full");
    calls.handle_frame(answer(0, b"")).unwrap();
    let [Frame::Call { call, request, .. }] = &written(&mut calls)[..] else {
        panic!("one call");
    };
    assert_eq!((*call, request.len()), (next as u64, 70));
    assert_eq!(poll(&mut calls, next), Poll::Pending);
}

#[test]
fn a_late_call_ends_at_its_deadline() {
    let mut calls = connected();
    let sent = calls.begin(request(vec![0; 100])).unwrap();
    let waiting = calls.begin(request(vec![0; 100])).unwrap();
    for number in [sent, waiting] {
        assert_eq!(poll(&mut calls, number), Poll::Pending);
    }
    let early = calls.handle_timeout(Duration::from_millis(1_900)).unwrap();
    assert!(early.is_empty());
    assert_eq!(calls.handle_timeout(LIMITS.deadline).unwrap().len(), 2);
    for number in [sent, waiting] {
        assert_eq!(
            poll(&mut calls, number),
            Poll::Ready(Err(CallError::TooLate))
        );
    }
}

#[test]
fn an_answer_to_no_call_closes_the_connection() {
    let mut calls = connected();
    for call in [0, u64::MAX] {
        let refused = calls.handle_frame(answer(call, b""));
        assert_eq!(refused.unwrap_err(), CloseReason::UnknownCall);
    }
    let refused = calls.handle_frame(Frame::Ping);
    assert_eq!(refused.unwrap_err(), CloseReason::UnexpectedFrame);
}

#[test]
fn silence_is_noticed_only_while_an_answer_is_owed() {
    let mut calls = connected();
    let second = Duration::from_secs;
    calls.handle_timeout(second(30)).unwrap();
    calls.begin(request(vec![])).unwrap();
    assert_eq!(written(&mut calls).len(), 1);
    calls.handle_timeout(second(31)).unwrap();
    assert_eq!(written(&mut calls), [Frame::Ping]);
    calls.handle_frame(Frame::Pong).unwrap();
    calls.handle_timeout(second(32)).unwrap();
    assert_eq!(written(&mut calls), []);
    calls.handle_timeout(second(34)).unwrap();
    assert_eq!(written(&mut calls), [Frame::Ping]);
    assert_eq!(
        calls.handle_timeout(second(35)).unwrap_err(),
        CloseReason::Silent
    );
    calls.handle_frame(answer(0, b"")).unwrap();
    calls.handle_timeout(second(36)).unwrap();
    calls.handle_timeout(second(95)).unwrap();
    assert_eq!(
        calls.handle_timeout(second(96)).unwrap_err(),
        CloseReason::Idle
    );
}

#[derive(Debug, Clone)]
enum Step {
    Begin(u8),
    Forget(usize),
    Exchange,
    Response(usize),
    Reconnect,
    Poll,
}

fn steps() -> impl Strategy<Value = Step> {
    prop_oneof![
        8 => any::<u8>().prop_map(Step::Begin),
        2 => any::<usize>().prop_map(Step::Forget),
        8 => Just(Step::Exchange),
        8 => any::<usize>().prop_map(Step::Response),
        1 => Just(Step::Reconnect),
        4 => Just(Step::Poll),
    ]
}

/// Both ends of a lane, and what each caller has sent.
struct Pair {
    calls: Calls,
    served: Served,
    received: Vec<ReceivedCall>,
    callers: BTreeMap<usize, Vec<u8>>,
}

impl Pair {
    fn new() -> Self {
        Self {
            calls: connected(),
            served: Served::new(&LIMITS, Duration::ZERO),
            received: Vec::new(),
            callers: BTreeMap::new(),
        }
    }

    fn step(&mut self, step: Step, number: u8) {
        match step {
            Step::Begin(length) => {
                let body = vec![number; usize::from(length % 150)];
                if let Ok(call) = self.calls.begin(request(body.clone())) {
                    let earlier = self.callers.insert(call, body);
                    assert_eq!(earlier, None, "the number of a call that still waits");
                }
            }
            Step::Forget(which) => {
                let calls: Vec<_> = self.callers.keys().copied().collect();
                if !calls.is_empty() {
                    let call = calls[which % calls.len()];
                    self.callers.remove(&call);
                    self.calls.forget(call);
                }
            }
            Step::Exchange => self.exchange(),
            Step::Response(which) => {
                if !self.received.is_empty() {
                    let call = self.received.remove(which % self.received.len());
                    self.served.answer(&call.ticket, Some(call.request));
                }
            }
            Step::Reconnect => {
                self.calls.disconnected();
                self.poll();
                assert!(self.callers.is_empty(), "all callers are told");
                self.served = Served::new(&LIMITS, Duration::ZERO);
                self.received.clear();
                self.calls.connected();
            }
            Step::Poll => self.poll(),
        }
    }

    fn exchange(&mut self) {
        for frame in written(&mut self.calls) {
            let received = self.served.handle_frame(frame);
            self.received
                .extend(received.expect("the caller keeps to the window"));
        }
        let mut out = WriteQueue::default();
        self.served.take_output(&mut out);
        for frame in frames(out) {
            self.calls.handle_frame(frame).unwrap();
        }
    }

    fn poll(&mut self) {
        let calls = &mut self.calls;
        self.callers
            .retain(|number, body| match poll(calls, *number) {
                Poll::Pending => true,
                Poll::Ready(Err(CallError::Disconnected)) => false,
                Poll::Ready(answer) => {
                    assert_eq!(answer.as_deref(), Ok(&body[..]), "the answer to this call");
                    false
                }
            });
    }

    /// Answers everything.
    fn finish(&mut self) {
        for _ in 0..100 {
            self.exchange();
            for call in std::mem::take(&mut self.received) {
                self.served.answer(&call.ticket, Some(call.request));
            }
        }
        self.poll();
    }
}

proptest! {
    #[test]
    fn every_caller_gets_its_own_answer_and_is_never_cut_off(steps in vec(steps(), 0..200)) {
        let mut pair = Pair::new();
        for (number, step) in (0_u8..=255).cycle().zip(steps) {
            pair.step(step, number);
        }
        pair.finish();
        prop_assert!(pair.callers.is_empty());
        prop_assert!(pair.calls.calls.is_empty(), "nothing is left over");
        prop_assert!(pair.calls.window.is_empty());
    }
}

#[test]
fn a_caller_that_ignores_the_window_is_cut_off() {
    let mut served = Served::new(&LIMITS, Duration::ZERO);
    let call = |call| Frame::Call {
        call,
        service: Service::Engine,
        deadline_ms: 1,
        request: Bytes::new(),
    };
    for number in 0..5 {
        served.handle_frame(call(number)).unwrap();
    }
    assert!(served.handle_frame(call(5)).is_err());
}

#[test]
fn a_caller_that_does_not_read_gets_no_more_room() {
    let mut served = Served::new(&LIMITS, Duration::ZERO);
    for number in 0..5 {
        let call = Frame::Call {
            call: number,
            service: Service::Engine,
            deadline_ms: 1,
            request: Bytes::new(),
        };
        let received = served.handle_frame(call).unwrap().unwrap();
        served.answer(&received.ticket, None);
        served.handle_frame(Frame::Ping).unwrap();
    }
    let sixth = Frame::Call {
        call: 6,
        service: Service::Engine,
        deadline_ms: 1,
        request: Bytes::new(),
    };
    assert!(served.handle_frame(sixth).is_err());
    let mut out = WriteQueue::default();
    served.take_output(&mut out);
    assert_eq!(frames(out).len(), 6, "five answers and one pong");
}

#[test]
fn an_answer_that_is_too_long_for_its_lane_does_not_end_the_connection() {
    let mut pair = Pair::new();
    let call = pair.calls.begin(request(vec![])).unwrap();
    pair.exchange();
    let received = pair.received.pop().unwrap();
    let long = vec![0; LIMITS.body_bytes_max + 1];
    pair.served.answer(&received.ticket, Some(long.into()));
    pair.exchange();
    let unavailable = Poll::Ready(Err(CallError::Unavailable));
    assert_eq!(poll(&mut pair.calls, call), unavailable);
}

#[test]
fn one_way_requests_need_a_connection_that_takes_them() {
    let request = || Bytes::from(vec![0; ONE_WAY_BYTES_MAX / 2]);
    assert!(!Calls::new(LIMITS, Duration::ZERO).send_one_way(request()));
    let mut calls = connected();
    assert_eq!(
        [(); 3].map(|()| calls.send_one_way(request())),
        [true, true, false]
    );
    calls.take_output(&mut WriteQueue::default());
    assert!(calls.send_one_way(request()));
}
