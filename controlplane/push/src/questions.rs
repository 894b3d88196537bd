//! Questions to nodes: they wait here until the nodes fetch them, and then for the answers.
//!
//! ```text
//! ask ─> waits ─ next (a node's call) ─> sent ─ take_answer ─> all have answered, or the time is over ─> ask returns
//! ```
//! Nodes of earlier versions fetch none, so nobody waits for them once another node has answered.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::{
    NodeId, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse, RequestBatch,
    ResponseEnvelope, TenantId,
};
use tokio::sync::watch;
use tokio::time::Instant;

/// Questions that wait for answers at once.
pub const REQUESTS_MAX: usize = 64;
/// Those about one tenant, so that others can ask as well.
pub const QUESTIONS_OF_TENANT_MAX: usize = 8;
/// How long a node counts as one that fetches questions, from the beginning of its last call.
pub const FETCHES_FOR: Duration = Duration::from_secs(30);

/// What nodes answered.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Answers {
    /// The answers of those that have answered.
    pub answers: Vec<(NodeId, NodeResponse)>,
    /// How many live nodes have not.
    pub missing: u32,
}

/// Why nothing was asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum AskError {
    /// [`REQUESTS_MAX`] or [`QUESTIONS_OF_TENANT_MAX`] is reached.
    #[error("too many requests wait for answers of nodes")]
    TooMany,
}

/// What requests and nodes' calls share.
#[derive(Debug)]
pub struct Questions {
    open: Mutex<OpenQuestions>,
    /// Counts questions and answers, so that waiting calls and requests look again.
    changes: watch::Sender<u64>,
}

#[derive(Debug, Default)]
struct OpenQuestions {
    open: BTreeMap<NodeRequestId, OpenQuestion>,
    /// When each node last began to wait for questions.
    calls: BTreeMap<NodeId, Instant>,
}

#[derive(Debug)]
struct OpenQuestion {
    question: NodeRequest,
    /// Live nodes that have not fetched it.
    unsent: BTreeSet<NodeId>,
    /// Live nodes that have not answered.
    unanswered: BTreeSet<NodeId>,
    /// Those among them that fetch questions.
    awaited: BTreeSet<NodeId>,
    answers: Vec<(NodeId, NodeResponse)>,
}

/// Removes the question when nobody waits for it any more.
struct Asked<'a> {
    questions: &'a Questions,
    id: NodeRequestId,
}

impl Drop for Asked<'_> {
    fn drop(&mut self) {
        self.questions.open.lock().open.remove(&self.id);
    }
}

impl Default for Questions {
    fn default() -> Self {
        Self {
            open: Mutex::default(),
            changes: watch::Sender::new(0),
        }
    }
}

impl Questions {
    /// Asks the `live` nodes. Returns when all that fetch questions have answered, or when `limit` is over. After a
    /// start, nobody knows yet which nodes do: then it waits for the first answer.
    pub async fn ask(
        &self,
        question: NodeRequest,
        live: &[NodeId],
        limit: Duration,
    ) -> Result<Answers, AskError> {
        let id = question.id;
        let mut changes = self.changes.subscribe();
        self.open.lock().begin(question, live, Instant::now())?;
        let _asked = Asked {
            questions: self,
            id,
        };
        self.wake();
        let answered =
            async { while !self.open.lock().is_answered(id) && changes.changed().await.is_ok() {} };
        // What has come until then is the result.
        let _elapsed = tokio::time::timeout(limit, answered).await;
        Ok(self.open.lock().answers(id))
    }

    /// The questions for a node. Waits for the first one, but no longer than `limit`.
    pub async fn next(&self, node: NodeId, limit: Duration) -> Vec<NodeRequest> {
        let mut changes = self.changes.subscribe();
        self.open.lock().note_call(node, Instant::now());
        let waiting = async {
            loop {
                let questions = self.open.lock().take(node);
                if !questions.is_empty() || changes.changed().await.is_err() {
                    return questions;
                }
            }
        };
        let questions = tokio::time::timeout(limit, waiting).await;
        questions.unwrap_or_default()
    }

    /// Takes an answer. One that nobody waits for is dropped.
    pub fn take_answer(&self, answer: ResponseEnvelope) {
        self.open.lock().take_answer(answer);
        self.wake();
    }

    fn wake(&self) {
        self.changes
            .send_modify(|count| *count = count.wrapping_add(1));
    }
}

impl OpenQuestions {
    fn begin(
        &mut self,
        question: NodeRequest,
        live: &[NodeId],
        now: Instant,
    ) -> Result<(), AskError> {
        let of_tenant = self.count_of(question.tenant);
        if self.open.len() >= REQUESTS_MAX || of_tenant >= QUESTIONS_OF_TENANT_MAX {
            return Err(AskError::TooMany);
        }
        let fetches = |node: &&NodeId| {
            let call = self.calls.get(node);
            call.is_some_and(|at| now.duration_since(*at) < FETCHES_FOR)
        };
        let open = OpenQuestion {
            awaited: live.iter().filter(fetches).copied().collect(),
            unsent: live.iter().copied().collect(),
            unanswered: live.iter().copied().collect(),
            answers: Vec::new(),
            question,
        };
        self.open.insert(open.question.id, open);
        Ok(())
    }

    fn count_of(&self, tenant: Option<TenantId>) -> usize {
        let questions = self.open.values().map(|open| &open.question);
        questions
            .filter(|question| question.tenant == tenant)
            .count()
    }

    fn note_call(&mut self, node: NodeId, now: Instant) {
        self.calls
            .retain(|_, at| now.duration_since(*at) < FETCHES_FOR);
        self.calls.insert(node, now);
    }

    /// The questions that the node has not fetched.
    fn take(&mut self, node: NodeId) -> Vec<NodeRequest> {
        let unsent = self.open.values_mut();
        let unsent = unsent.filter(|open| open.unsent.contains(&node));
        let is_large =
            |open: &&mut OpenQuestion| matches!(open.question.ask, NodeRequestKind::Backup { .. });
        let (large, small): (Vec<_>, Vec<_>) = unsent.partition(is_large);
        // One large question may fill most of a batch.
        let (batch, count_max) = match small.len() {
            0 => (large, 1),
            _ => (small, RequestBatch::REQUESTS_MAX),
        };
        let send = |open: &mut OpenQuestion| {
            open.unsent.remove(&node);
            open.question.clone()
        };
        batch.into_iter().take(count_max).map(send).collect()
    }

    fn take_answer(&mut self, answer: ResponseEnvelope) {
        if let Some(open) = self.open.get_mut(&answer.question)
            && open.unanswered.remove(&answer.node)
        {
            open.awaited.remove(&answer.node);
            open.answers.push((answer.node, answer.answer));
        }
    }

    fn is_answered(&self, id: NodeRequestId) -> bool {
        let open = self.open.get(&id);
        open.is_none_or(|open| {
            let has_any = !open.answers.is_empty() || open.unanswered.is_empty();
            has_any && open.awaited.is_empty()
        })
    }

    fn answers(&mut self, id: NodeRequestId) -> Answers {
        let Some(open) = self.open.remove(&id) else {
            return Answers::default();
        };
        Answers {
            missing: u32::try_from(open.unanswered.len()).unwrap_or(u32::MAX),
            answers: open.answers,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use tessera_tenancy::ClientRequest;
    use tessera_tenancy::backup::BackupRequest;

    const NODES: [NodeId; 2] = [NodeId(1), NodeId(2)];
    const SHORT: Duration = Duration::from_millis(20);
    /// Nothing waits for so long.
    const LONG: Duration = Duration::from_secs(3_600);

    fn question(id: u8, tenant: u8) -> NodeRequest {
        NodeRequest {
            id: NodeRequestId::from_bytes([id; 16]),
            tenant: Some(TenantId::from_bytes([tenant; 16])),
            ask: NodeRequestKind::Client {
                client_id: "c".to_owned(),
                act: ClientRequest::Describe,
            },
        }
    }

    /// A node that fetches one batch of questions and answers it.
    async fn answer_once(questions: &Questions, node: NodeId) {
        for question in questions.next(node, LONG).await {
            questions.take_answer(ResponseEnvelope {
                node,
                question: question.id,
                answer: NodeResponse::Unavailable,
            });
        }
    }

    #[tokio::test]
    async fn all_nodes_answer_and_nobody_waits_longer() {
        let questions = Questions::default();
        let [one, other] = NODES.map(|node| answer_once(&questions, node));
        let asking = async {
            // First the calls of the nodes begin.
            tokio::task::yield_now().await;
            questions.ask(question(1, 1), &NODES, LONG).await.unwrap()
        };
        let ((), (), answers) = tokio::join!(one, other, asking);
        let expected = NODES.map(|node| (node, NodeResponse::Unavailable));
        assert_eq!((answers.answers, answers.missing), (expected.into(), 0));
    }

    #[test]
    fn an_order_of_a_backup_is_alone_in_its_batch() {
        let mut open = OpenQuestions::default();
        for id in 1..=4 {
            let mut question = question(id, 1);
            if id % 2 == 1 {
                let order = BackupRequest::Describe;
                question.ask = NodeRequestKind::Backup { order };
            }
            open.begin(question, &NODES, Instant::now()).unwrap();
        }
        assert_eq!([(); 4].map(|()| open.take(NODES[0]).len()), [2, 1, 1, 0]);
    }

    #[tokio::test]
    async fn a_silent_node_is_missing() {
        let questions = Questions::default();
        assert_eq!(questions.next(NODES[0], SHORT).await, []);
        let answers = questions.ask(question(1, 1), &NODES, SHORT).await;
        assert_eq!(answers.unwrap().missing, 2);
    }

    #[tokio::test]
    async fn an_older_node_is_missing_and_not_waited_for() {
        let questions = Questions::default();
        // The first call comes after the question.
        let asking = questions.ask(question(1, 1), &NODES, LONG);
        let (answers, ()) = tokio::join!(asking, answer_once(&questions, NODES[0]));
        let answers = answers.unwrap();
        assert_eq!((answers.answers.len(), answers.missing), (1, 1));
    }

    #[tokio::test]
    async fn an_answer_counts_once_and_only_while_its_question_is_open() {
        let questions = Questions::default();
        questions.next(NODES[0], Duration::ZERO).await;
        let answer = ResponseEnvelope {
            node: NODES[0],
            question: question(1, 1).id,
            answer: NodeResponse::Unavailable,
        };
        questions.take_answer(answer.clone());
        let answering = async {
            tokio::task::yield_now().await;
            questions.take_answer(answer.clone());
            questions.take_answer(answer.clone());
        };
        let asking = questions.ask(question(1, 1), &NODES[..1], LONG);
        let (answers, ()) = tokio::join!(asking, answering);
        assert_eq!(answers.unwrap().answers.len(), 1);
    }

    #[tokio::test]
    async fn one_tenant_cannot_take_all_places() {
        let questions = Arc::new(Questions::default());
        questions.next(NODES[0], Duration::ZERO).await;
        let ask = |id, tenant| {
            let questions = Arc::clone(&questions);
            async move {
                questions
                    .ask(question(id, tenant), &NODES[..1], SHORT)
                    .await
            }
        };
        let first: Vec<_> = (1..=8).map(|id| tokio::spawn(ask(id, 1))).collect();
        tokio::task::yield_now().await;
        assert_eq!(ask(9, 1).await, Err(AskError::TooMany));
        assert_eq!(ask(10, 2).await.unwrap().missing, 1);
        for asked in first {
            assert_eq!(asked.await.unwrap().unwrap().missing, 1);
        }
        assert_eq!(ask(9, 1).await.unwrap().missing, 1);
    }
}
