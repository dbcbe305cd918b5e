//! The episodes that a server keeps, and the cookie that names one of them.
//!
//! A *session* is an episode that the server stores under a cookie, together with its owner and age.

use std::{
    collections::HashMap,
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    extract::Request,
    http::{HeaderMap, HeaderValue, header},
    middleware::Next,
    response::Response,
};
use parking_lot::Mutex;
use prometheus::IntGauge;
use serde_json::Value;

use evaluate::episode::Episode;

const COOKIE: &str = "case2code_episode";
const MAX_EPISODES: usize = 10_000;
/// Largest size of the code and the examples of all episodes.
const MAX_TOTAL_BYTES: usize = 256 << 20;
/// An episode is forgotten this long after its start.
pub(super) const MAX_AGE: Duration = Duration::from_secs(2 * 60 * 60);

/// The secret name of an episode.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct SessionId(u128);

impl SessionId {
    pub fn random() -> anyhow::Result<Self> {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes).map_err(|error| anyhow::anyhow!("no random numbers: {error}"))?;
        Ok(Self(u128::from_le_bytes(bytes)))
    }

    /// The id in the cookie of a request. A damaged cookie gives an id that no episode has.
    pub fn of(headers: &HeaderMap) -> Option<Self> {
        let lists = headers.get_all(header::COOKIE).into_iter().filter_map(|value| value.to_str().ok());
        let mut cookies = lists.flat_map(|list| list.split(';')).filter_map(|cookie| cookie.trim().split_once('='));
        let (_, value) = cookies.rfind(|(name, _)| *name == COOKIE)?;
        Some(Self(u128::from_str_radix(value, 16).unwrap_or(0)))
    }

    /// Sets the cookie, unless the response has one.
    pub fn set_in(self, response: &mut Response) {
        let cookie = HeaderValue::from_str(&format!("{COOKIE}={:032x}; Path=/; HttpOnly", self.0));
        response.headers_mut().entry(header::SET_COOKIE).or_insert(cookie.expect("it is ASCII"));
    }
}

/// NeMo Gym keeps only the cookies of the last response. So every response sets the cookie again, even a 404.
pub(super) async fn repeat_cookie(request: Request, next: Next) -> Response {
    let id = SessionId::of(request.headers());
    let mut response = next.run(request).await;
    if let Some(id) = id {
        id.set_in(&mut response);
    }
    response
}

/// The lock makes the requests of one episode take turns.
pub(super) type SharedEpisode = Arc<tokio::sync::Mutex<Episode>>;

/// Who sends the requests of an episode.
pub(super) enum Owner {
    Trainer,
    /// A NeMo Gym agent. It uses whatever tool name the model gives as the URL path, so the model can reach any path.
    /// The value is the agent's own id for the session.
    Agent(Option<Value>),
}

struct Session {
    owner: Owner,
    episode: SharedEpisode,
    begun: Instant,
    size_bytes: usize,
    /// Whether the episode has had its answer. It then stays for repeated requests, until its room is needed.
    is_over: bool,
}

pub(super) struct Sessions {
    all: Mutex<HashMap<SessionId, Session>>,
    open: IntGauge,
}

impl Sessions {
    /// `open` counts the episodes that have had no answer.
    pub fn new(open: IntGauge) -> Self {
        Self { all: Mutex::default(), open }
    }

    /// Adds an episode, after forgetting those that are too old. If the server is full, the oldest finished episodes make
    /// room. Returns false if there is still no room.
    pub fn insert(&self, id: SessionId, episode: Episode, owner: Owner, now: Instant) -> bool {
        let mut all = self.all.lock();
        let size_bytes = episode.row.size_bytes();
        let has_room = |all: &HashMap<_, Session>| {
            all.len() < MAX_EPISODES
                && all.values().map(|session| session.size_bytes).sum::<usize>() + size_bytes <= MAX_TOTAL_BYTES
        };

        all.retain(|_, session| now - session.begun < MAX_AGE);
        while !has_room(&all) {
            let finished = all.iter().filter(|(_, session)| session.is_over);
            let Some((&oldest, _)) = finished.min_by_key(|(_, session)| session.begun) else { break };
            all.remove(&oldest);
        }

        let fits = has_room(&all);
        if fits {
            let episode = Arc::new(episode.into());
            all.insert(id, Session { owner, episode, begun: now, size_bytes, is_over: false });
        }
        self.open.set(all.values().filter(|session| !session.is_over).count() as i64);
        fits
    }

    pub fn get(&self, id: SessionId, now: Instant) -> Option<SharedEpisode> {
        let all = self.all.lock();
        let session = all.get(&id).filter(|session| now - session.begun < MAX_AGE)?;
        Some(Arc::clone(&session.episode))
    }

    /// Whether the sender might be the model itself, in the middle of this episode. A request with the right
    /// `agent_id` is not from the model, because only the agent knows that id.
    pub fn is_guarded(&self, id: SessionId, agent_id: Option<&Value>) -> bool {
        let all = self.all.lock();
        let Some(session) = all.get(&id).filter(|session| !session.is_over) else { return false };
        match &session.owner {
            Owner::Trainer => false,
            Owner::Agent(None) => true,
            Owner::Agent(Some(known_id)) => agent_id != Some(known_id),
        }
    }

    /// Marks an episode as finished, so that a new one may replace it when the server is full.
    pub fn end(&self, id: SessionId) {
        let mut all = self.all.lock();
        if let Some(session) = all.get_mut(&id)
            && !session.is_over
        {
            session.is_over = true;
            drop(all);
            self.open.dec();
        }
    }

    pub fn remove(&self, id: SessionId) {
        self.end(id);
        self.all.lock().remove(&id);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn episode(output_bytes: usize) -> Episode {
        let examples = json!([{ "input": "n=1", "output": "x".repeat(output_bytes) }]);
        let row = json!({ "function_name": "f", "code": "def f(n): return n", "examples": examples });
        Episode::new(Arc::new(evaluate::episode::Row::read(row).expect("a valid row")), None)
    }

    #[test]
    fn room_comes_from_episodes_that_are_over_or_too_old() {
        let sessions = Sessions::new(IntGauge::new("open", "open").expect("a valid name"));
        let now = Instant::now();
        for id in 1..MAX_EPISODES as u128 {
            let session = Session {
                owner: Owner::Trainer,
                episode: Arc::new(episode(1).into()),
                begun: now,
                size_bytes: 1,
                is_over: false,
            };
            sessions.all.lock().insert(SessionId(id), session);
        }
        let insert = |id, at| sessions.insert(SessionId(id), episode(1), Owner::Trainer, at);
        assert!(insert(20_001, now) && !insert(20_002, now));
        sessions.end(SessionId(7));
        assert!(sessions.get(SessionId(7), now).is_some());
        assert!(insert(20_002, now) && sessions.get(SessionId(7), now).is_none());
        assert_eq!(sessions.open.get(), MAX_EPISODES as i64);
        assert!(sessions.get(SessionId(8), now + MAX_AGE).is_none());
        assert!(insert(20_003, now + MAX_AGE));
        assert_eq!(sessions.open.get(), 1);
    }

    #[test]
    fn large_episodes_fill_the_room_sooner() {
        let sessions = Sessions::new(IntGauge::new("open", "open").expect("a valid name"));
        let (now, size_bytes) = (Instant::now(), MAX_TOTAL_BYTES - 100);
        let large = Session {
            owner: Owner::Trainer,
            episode: Arc::new(episode(1).into()),
            begun: now,
            size_bytes,
            is_over: false,
        };
        sessions.all.lock().insert(SessionId(1), large);
        assert!(!sessions.insert(SessionId(2), episode(100), Owner::Trainer, now));
        assert!(sessions.insert(SessionId(2), episode(1), Owner::Trainer, now));
    }
}
