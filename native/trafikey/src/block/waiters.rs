//! Tracks each queue's blocked clients in arrival order, and their timers.
//!
//! Uses no server types, so it can be unit-tested.

use std::collections::{BTreeSet, HashMap};

/// The kind of work that a blocked client accepts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// Only jobs without a lane (`CLAIM`).
    Flat,
    /// Any job, including due scheduled jobs (`TURN`).
    Whole,
}

impl Kind {
    fn other(self) -> Kind {
        match self {
            Kind::Flat => Kind::Whole,
            Kind::Whole => Kind::Flat,
        }
    }
}

/// Identifies a blocked client. Tickets increase in arrival order.
pub type Ticket = u64;

/// Identifies a queue by database and base key.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct QueueKey {
    pub db: i32,
    pub base: Vec<u8>,
}

/// A queue's running timer.
#[derive(Clone, Copy)]
struct Alarm<T> {
    timer: T,
    at: i64,
}

/// The clients waiting for one kind of work in a queue.
#[derive(Default)]
struct Line {
    tickets: BTreeSet<Ticket>,
    /// When the first client should retry, in ms.
    due_at: Option<i64>,
}

/// A queue with blocked clients.
struct Queue<T> {
    lines: [Line; 2],
    /// The client that was woken and has not retried yet. Waking one at a time keeps the order across both lines.
    called: Option<Ticket>,
    /// Whether the queue changed after that client was woken.
    has_news: bool,
    /// Whether one line's first client has retried unsuccessfully since the last change.
    is_passed: bool,
    /// Forces a retry even without waiting jobs, because the schedule changed or time passed.
    must_retry: bool,
    alarm: Option<Alarm<T>>,
    /// Identifies the queue in timer callbacks.
    number: usize,
}

impl<T> Queue<T> {
    fn line(&mut self, kind: Kind) -> &mut Line {
        &mut self.lines[kind as usize]
    }

    /// Selects the longest-waiting client to wake.
    fn call_oldest(&mut self) -> Option<Ticket> {
        self.is_passed = false;
        self.has_news = false;
        self.called = self.lines.iter().filter_map(|line| line.tickets.first().copied()).min();
        self.called
    }
}

/// The timers to stop and start for a queue.
#[derive(PartialEq, Eq, Debug)]
pub struct Change<T> {
    pub stop: Option<T>,
    /// The queue number and due time.
    pub start: Option<(usize, i64)>,
}

/// All blocked clients. `T` is the server's timer ID type.
pub struct Waiters<T> {
    queues: HashMap<i32, HashMap<Vec<u8>, Queue<T>>>,
    queue_keys: HashMap<usize, QueueKey>,
    last_ticket: Ticket,
    last_number: usize,
}

impl<T: Copy> Waiters<T> {
    pub fn new() -> Self {
        Waiters { queues: HashMap::new(), queue_keys: HashMap::new(), last_ticket: 0, last_number: 0 }
    }

    pub fn is_empty(&self) -> bool {
        self.queue_keys.is_empty()
    }

    fn queue(&mut self, queue_key: &QueueKey) -> Option<&mut Queue<T>> {
        self.queue_at(queue_key.db, &queue_key.base)
    }

    fn queue_at(&mut self, db: i32, base: &[u8]) -> Option<&mut Queue<T>> {
        self.queues.get_mut(&db)?.get_mut(base)
    }

    /// Returns a database's queues that have blocked clients.
    pub fn queue_keys_of(&self, db: i32) -> Vec<QueueKey> {
        self.queue_keys.values().filter(|queue_key| queue_key.db == db).cloned().collect()
    }

    /// The queue that a timer is for.
    pub fn queue_key_of(&self, number: usize) -> Option<QueueKey> {
        self.queue_keys.get(&number).cloned()
    }

    /// Adds a client to the end of its line.
    pub fn enter(&mut self, queue_key: &QueueKey, kind: Kind) -> Ticket {
        self.last_ticket += 1;
        let ticket = self.last_ticket;
        if self.queue(queue_key).is_none() {
            self.last_number += 1;
            let number = self.last_number;
            let queue = Queue {
                lines: Default::default(),
                called: None,
                has_news: false,
                is_passed: false,
                must_retry: false,
                alarm: None,
                number,
            };
            self.queues.entry(queue_key.db).or_default().insert(queue_key.base.clone(), queue);
            self.queue_keys.insert(number, queue_key.clone());
        }
        if let Some(queue) = self.queue(queue_key) {
            queue.line(kind).tickets.insert(ticket);
        }
        ticket
    }

    /// Removes a client and returns whether it had a pending wake-up, which must be passed on. Removing the last client
    /// drops the queue, and the caller must stop its timer.
    pub fn leave(&mut self, queue_key: &QueueKey, kind: Kind, ticket: Ticket) -> (bool, Option<T>) {
        let Some(queue) = self.queue(queue_key) else {
            return (false, None);
        };
        queue.line(kind).tickets.remove(&ticket);
        let was_called = queue.called.take_if(|called| *called == ticket).is_some();
        if queue.lines.iter().any(|line| !line.tickets.is_empty()) {
            return (was_called, None);
        }
        let (number, timer) = (queue.number, queue.alarm.map(|alarm| alarm.timer));
        self.queue_keys.remove(&number);
        if let Some(queues) = self.queues.get_mut(&queue_key.db) {
            queues.remove(&queue_key.base);
        }
        (false, timer)
    }

    /// Handles a queue change by selecting the longest-waiting client, unless a wake-up is already pending.
    pub fn call(&mut self, db: i32, base: &[u8], must_retry: bool) -> Option<Ticket> {
        let queue = self.queue_at(db, base)?;
        queue.must_retry |= must_retry;
        queue.has_news = true;
        if queue.called.is_some() { None } else { queue.call_oldest() }
    }

    /// Consumes a client's wake-up. Returns whether it must retry even if no job is waiting.
    pub fn take_wake(&mut self, queue_key: &QueueKey, kind: Kind) -> bool {
        let Some(queue) = self.queue(queue_key) else {
            return false;
        };
        queue.called = None;
        // `CLAIM` does not promote, so schedule changes and timers cannot give it work if `pending` is empty.
        kind == Kind::Whole && std::mem::take(&mut queue.must_retry)
    }

    /// Passes an unsuccessful wake-up to the other line's first client, which may be able to use it.
    pub fn pass(&mut self, queue_key: &QueueKey, kind: Kind) -> Option<Ticket> {
        let queue = self.queue(queue_key)?;
        if queue.has_news {
            return queue.call_oldest();
        }
        if !std::mem::replace(&mut queue.is_passed, true) {
            queue.called = queue.line(kind.other()).tickets.first().copied();
        }
        queue.called
    }

    /// Sets a line's retry time, in ms.
    pub fn note_due(&mut self, queue_key: &QueueKey, kind: Kind, at: Option<i64>) {
        if let Some(queue) = self.queue(queue_key) {
            queue.line(kind).due_at = at;
        }
    }

    /// Returns a line's retry time, in ms.
    pub fn due_of(&mut self, queue_key: &QueueKey, kind: Kind) -> Option<i64> {
        self.queue(queue_key).and_then(|queue| queue.line(kind).due_at)
    }

    /// Returns the changes needed to run one timer for the earliest retry time, or none if there is no such time.
    pub fn retime(&mut self, queue_key: &QueueKey) -> Change<T> {
        let Some(queue) = self.queue(queue_key) else {
            return Change { stop: None, start: None };
        };
        let waited = queue.lines.iter().filter(|line| !line.tickets.is_empty());
        let due = waited.filter_map(|line| line.due_at).min();
        if due == queue.alarm.map(|alarm| alarm.at) {
            return Change { stop: None, start: None };
        }
        let number = queue.number;
        let stop = queue.alarm.take().map(|alarm| alarm.timer);
        Change { stop, start: due.map(|at| (number, at)) }
    }

    pub fn timed(&mut self, queue_key: &QueueKey, timer: T, at: i64) {
        if let Some(queue) = self.queue(queue_key) {
            queue.alarm = Some(Alarm { timer, at });
        }
    }

    /// Clears a fired timer. The clients that retry compute the next due time.
    pub fn clear_timer(&mut self, queue_key: &QueueKey) {
        if let Some(queue) = self.queue(queue_key) {
            queue.alarm = None;
            for line in &mut queue.lines {
                line.due_at = None;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue_key() -> QueueKey {
        QueueKey { db: 0, base: b"emq:{q}:".to_vec() }
    }

    fn call(waiters: &mut Waiters<u64>) -> Option<Ticket> {
        waiters.call(0, b"emq:{q}:", false)
    }

    #[test]
    fn wakes_only_the_longest_waiting_client_until_it_has_retried() {
        let mut waiters = Waiters::new();
        let [first, flat, last] = [Kind::Whole, Kind::Flat, Kind::Whole].map(|kind| waiters.enter(&queue_key(), kind));
        assert_eq!(call(&mut waiters), Some(first));
        assert_eq!(call(&mut waiters), None);
        assert_eq!(waiters.leave(&queue_key(), Kind::Whole, first), (true, None));
        assert_eq!(call(&mut waiters), Some(flat));
        waiters.take_wake(&queue_key(), Kind::Flat);
        assert_eq!(waiters.leave(&queue_key(), Kind::Flat, flat), (false, None));
        assert_eq!(call(&mut waiters), Some(last));
    }

    #[test]
    fn what_one_line_cannot_take_is_offered_to_the_other_once() {
        let mut waiters = Waiters::new();
        let [flat, whole] = [Kind::Flat, Kind::Whole].map(|kind| waiters.enter(&queue_key(), kind));
        assert_eq!(call(&mut waiters), Some(flat));
        waiters.take_wake(&queue_key(), Kind::Flat);
        assert_eq!(waiters.pass(&queue_key(), Kind::Flat), Some(whole));
        waiters.take_wake(&queue_key(), Kind::Whole);
        assert_eq!(waiters.pass(&queue_key(), Kind::Whole), None);
        assert_eq!(call(&mut waiters), Some(flat));
        assert_eq!(call(&mut waiters), None);
        waiters.take_wake(&queue_key(), Kind::Flat);
        // The queue changed in the meantime, so the longest-waiting client retries.
        assert_eq!(waiters.pass(&queue_key(), Kind::Flat), Some(flat));
    }

    #[test]
    fn who_leaves_twice_has_left_once_and_the_last_takes_the_timer_along() {
        let mut waiters = Waiters::new();
        let ticket = waiters.enter(&queue_key(), Kind::Flat);
        waiters.note_due(&queue_key(), Kind::Flat, Some(70));
        assert_eq!(waiters.retime(&queue_key()), Change { stop: None, start: Some((1, 70)) });
        waiters.timed(&queue_key(), 9, 70);
        assert_eq!(waiters.leave(&queue_key(), Kind::Flat, ticket), (false, Some(9)));
        assert_eq!(waiters.leave(&queue_key(), Kind::Flat, ticket), (false, None));
        assert!(waiters.is_empty() && waiters.queue_key_of(1).is_none());
    }

    #[test]
    fn the_timer_is_that_of_the_earliest_time_that_anybody_waits_for() {
        let mut waiters = Waiters::new();
        let whole = waiters.enter(&queue_key(), Kind::Whole);
        waiters.enter(&queue_key(), Kind::Flat);
        waiters.note_due(&queue_key(), Kind::Whole, Some(50));
        waiters.note_due(&queue_key(), Kind::Flat, Some(60));
        assert_eq!(waiters.retime(&queue_key()).start, Some((1, 50)));
        waiters.timed(&queue_key(), 5, 50);
        assert_eq!(waiters.retime(&queue_key()), Change { stop: None, start: None });
        waiters.leave(&queue_key(), Kind::Whole, whole);
        assert_eq!(waiters.retime(&queue_key()), Change { stop: Some(5), start: Some((1, 60)) });
        waiters.timed(&queue_key(), 6, 60);
        waiters.clear_timer(&queue_key());
        assert_eq!((waiters.due_of(&queue_key(), Kind::Flat), waiters.queue_key_of(1)), (None, Some(queue_key())));
    }

    #[test]
    fn a_schedule_change_forces_one_retry() {
        let mut waiters = Waiters::<u64>::new();
        waiters.enter(&queue_key(), Kind::Whole);
        waiters.enter(&queue_key(), Kind::Flat);
        waiters.call(0, b"emq:{q}:", true);
        assert!(!waiters.take_wake(&queue_key(), Kind::Flat));
        assert!(waiters.take_wake(&queue_key(), Kind::Whole));
        assert!(!waiters.take_wake(&queue_key(), Kind::Whole));
        assert_eq!(waiters.call(1, b"emq:{q}:", true), None);
    }
}
