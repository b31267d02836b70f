/* A ring whose configuration is kept by an arbiter's store: three members (0, 1, 2), a newcomer (3) and one key.
 * docs/explanation/protocols/rings.md explains the rules, and scripts/check-models checks this file.
 *
 * Member 0 owns the key. The voters may change twice, and then an eviction or a takeover gives the key to a successor.
 * Checked: member 0 has no lease from the moment at which that is written, and the successor's token is higher.
 * Allowed: any message may be lost or delayed, any process may stop or pause at any point, and the store may be
 *   unreachable for anybody at any time. A write may take effect after its caller has given up on it.
 * Assumed: the store's compare-and-set is linearizable. A write that is visible and then lost counts as none, since the
 *   code adopts a configuration only after an acknowledged write of it. The fingerprint in the record names one configuration, so
 *   a voter never takes an abandoned proposal for the chosen one. Clocks run at the same rate. The code allows for drift by
 *   making each wait 10 % longer. A restarted member is a newcomer, since it has a new id. The hand-off between members
 *   that keep their entries is the same as without a store, and is in reconfiguration.pml.
 *
 * Time passes in ticks. A lease lasts until the next tick, and its grants are one step. Sets of processes are bit masks. */

#define EPOCHS 2 /* changes of the voters */
#define SHORT 1  /* ticks of the grace period of a single voter */
#define LONG 2   /* ticks of the grace period of several */
#define OWNER 0
#define NEWCOMER 3

#define BIT(p) (1 << (p))
#define IN(p, set) (((set) >> (p)) & 1)
#define IS_SINGLE(set) (((set) & ((set) - 1)) == 0)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define DOWN(ticks) ticks = MAX(ticks - 1, 0)
#define WHEN(condition, action) if :: condition -> action :: else fi
#define EACH(action) action(0); action(1); action(2); action(3)

/* The configurations that the store has chosen, by epoch. The epoch is the fencing token. */
byte voters[EPOCHS + 1] = 7, leader[EPOCHS + 1];
bool inherits[EPOCHS + 1]; /* voters of an earlier configuration may still be in their grace period */

/* The record in the store. */
byte chosen, grace = LONG;
byte takeoverIn = LONG; /* ticks until the earliest observer has seen it unchanged for its grace period */
bool isHeartbeatLate;   /* a write of a SHORT grace period has timed out, and may still take effect */
bool isResponseLate;    /* a heartbeat has taken effect, and its response is on its way */

/* The processes. */
byte epoch[4];              /* of the configuration that it has adopted */
byte announced;             /* the highest epoch that somebody has adopted, and so can send */
byte authority[EPOCHS + 1]; /* ticks for which the leader of an epoch may grant leases */
byte evictIn[4];            /* ticks until a voter knows that the owner's leases have ended */

/* The key. */
mtype = { Kept, Evicting, HandedOn };
mtype key = Kept; /* Evicting while a voter writes the owner's eviction */
byte evictor;
bool isLeased;

#define VOTES(p) IN(p, voters[epoch[p]])
#define IS_CURRENT(p) (epoch[p] == chosen && key != HandedOn)
#define INHERITS(e) (inherits[e] && !WITHOUT_INHERITED_GRACE)
#define GRACE(e) (IS_SINGLE(voters[e]) && (!INHERITS(e) || WITHOUT_GRACE_WHILE_INHERITING) -> SHORT : LONG)
#define REFUSES(v) (v == evictor && v != OWNER)

/* A voter grants leases in its own epoch, and the leader none beyond its authority. A lease takes all voters. */
#define GRANTS(v) (epoch[v] == epoch[OWNER] && (!REFUSES(v) || WITHOUT_REFUSING_THE_EVICTED) && \
  (leader[epoch[v]] != v || authority[epoch[v]] > 0 || WITHOUT_LIMIT_ON_THE_LEADER))
#define IS_ASKED(v) (IN(v, voters[epoch[OWNER]]) && !(WITHOUT_ALL_VOTERS && v == 2 && leader[epoch[OWNER]] != 2))
#define ANSWERS(v) (!IS_ASKED(v) || GRANTS(v))
#define PROMISE(v) WHEN(v != OWNER && IS_ASKED(v) && !WITHOUT_WAIT_FOR_THE_LEASE, evictIn[v] = MAX(evictIn[v], 1))
#define TICK(p) DOWN(evictIn[p])

/* A write makes every other compare-and-set fail that is still on its way. */
#define WRITE(ticks) grace = (ticks); takeoverIn = grace; isHeartbeatLate = false; isResponseLate = false
#define CHOOSE(p, nextVoters, nextInherits) \
  voters[chosen + 1] = (nextVoters); inherits[chosen + 1] = (nextInherits); chosen++; leader[chosen] = p
#define HAND_ON(token) assert(!isLeased); assert((token) > epoch[OWNER]); key = HandedOn; WRITE(0); EACH(FORGET)
#define FORGET(p) evictIn[p] = 0

/* A voter that was none in the previous epoch does not know all leases, and waits them out. */
inline adopt(who, next) {
  if
  :: !IN(who, voters[next]) -> evictIn[who] = 0
  :: IN(who, voters[next]) && VOTES(who) && (next == epoch[who] + 1 || WITHOUT_WAIT_AFTER_A_MISSED_EPOCH)
  :: else -> evictIn[who] = (INHERITS(next) -> LONG : (who == OWNER || WITHOUT_WAIT_OF_A_NEW_VOTER -> 0 : 1))
  fi;
  WHEN(REFUSES(who) && key == Evicting, evictor = OWNER; key = Kept);
  WHEN(leader[epoch[who]] == who, authority[epoch[who]] = 0);
  printf("%d adopts epoch %d\n", who, next);
  epoch[who] = next; announced = MAX(announced, next)
}

/* Any voter may write the next configuration, and leads it. The grace period does not shrink in the same write. */
inline change(p, others) { d_step {
  IS_CURRENT(p) && VOTES(p) && chosen < EPOCHS && !IN(p, others) && !REFUSES(p) ->
  CHOOSE(p, others | BIT(p), inherits[chosen] && evictIn[p] > 0);
  WRITE(MAX(GRACE(chosen), (WITHOUT_KEEPING_THE_GRACE_IN_A_CHANGE -> 0 : grace))); authority[chosen] = grace;
  printf("%d writes epoch %d: the set of voters is %d, and the grace period %d\n", p, chosen, voters[chosen], grace)
} }

proctype process(byte me) {
end:
  do
  :: change(me, 0) :: change(me, 1) :: change(me, 2) :: change(me, 3) :: change(me, 4) :: change(me, 5)
  :: change(me, 6) :: change(me, 7) :: change(me, 8) :: change(me, 9) :: change(me, 10) :: change(me, 11)
  :: change(me, 12) :: change(me, 13) :: change(me, 14)

  /* A member without a vote may replace the voters, but inherits their grace period. */
  :: d_step { key != HandedOn && announced == chosen && !IN(me, voters[chosen]) && chosen < EPOCHS ->
       adopt(me, chosen); CHOOSE(me, BIT(me), true); WRITE(LONG); authority[chosen] = grace;
       printf("%d has no vote, and writes epoch %d with itself as the only voter\n", me, chosen) }

  /* Only the writer and the previous voters learn a configuration from the store. They tell the others. */
  :: d_step { epoch[me] < chosen &&
       (leader[chosen] == me || epoch[me] == chosen - 1 && VOTES(me) || WITHOUT_AN_OLD_VOTER_LEARNING_FIRST) ->
       adopt(me, chosen) }
  :: d_step { epoch[me] < announced && (me == OWNER || IN(me, voters[announced])) -> adopt(me, announced) }
  :: d_step { epoch[me] + 1 < announced && (me == OWNER || IN(me, voters[announced - 1])) -> adopt(me, announced - 1) }

  /* A voter refuses the owner's lease from the moment at which it starts to write the eviction. */
  :: d_step { me != OWNER && IS_CURRENT(me) && VOTES(me) && key == Kept && evictIn[me] == 0 ->
       key = Evicting; evictor = me; printf("%d starts to write the eviction of the owner\n", me) }
  :: d_step { REFUSES(me) && key == Evicting && (IS_CURRENT(me) || WITHOUT_COMPARE_AND_SET) ->
       printf("the eviction by %d takes effect\n", me);
       assert(!(REACH_EVICTION_BY_THE_NEWCOMER && me == NEWCOMER && inherits[chosen]));
       HAND_ON(epoch[me] + 1) }
  od
}

#define LEADS (IS_CURRENT(leader[chosen]))

init {
  atomic { if :: leader[0] = OWNER :: leader[0] = 1 fi; run process(0); run process(1); run process(2); run process(NEWCOMER) };
end:
  do
  :: d_step { ANSWERS(0) && ANSWERS(1) && ANSWERS(2) && ANSWERS(3) ->
       printf("the owner gets a lease in epoch %d\n", epoch[OWNER]);
       assert(key != HandedOn);
       assert(!(REACH_LEASE_FROM_NEW_VOTERS && voters[epoch[OWNER]] == BIT(NEWCOMER)));
       isLeased = true; EACH(PROMISE) }

  /* The leader's heartbeat gives it authority, counted from the start of a write that it knows to have succeeded. */
  :: d_step { LEADS -> WRITE(GRACE(chosen)); authority[chosen] = grace; isResponseLate = WITHOUT_COUNTING_FROM_THE_CALL;
       printf("%d writes a heartbeat with the grace period %d\n", leader[chosen], grace) }
  :: d_step { LEADS && isResponseLate -> authority[chosen] = grace; printf("its response arrives\n") }
  :: d_step { LEADS && GRACE(chosen) == SHORT && grace == LONG ->
       WHEN(!WITHOUT_LOWERING_AUTHORITY_FIRST, authority[chosen] = MIN(authority[chosen], SHORT));
       isHeartbeatLate = true; printf("a heartbeat of %d times out\n", leader[chosen]) }
  :: d_step { isHeartbeatLate -> WRITE(SHORT); printf("that heartbeat takes effect\n") }

  /* Anybody may start a new ring once the record has been unchanged for its grace period. */
  :: d_step { key != HandedOn && (takeoverIn == 0 || WITHOUT_WAIT_FOR_THE_GRACE_PERIOD) ->
       printf("a newcomer takes over\n");
       assert(!(REACH_TAKEOVER && epoch[OWNER] == EPOCHS));
       HAND_ON((WITHOUT_EPOCH_FROM_THE_RECORD -> epoch[NEWCOMER] : chosen) + 1) }

  :: d_step { key != HandedOn -> printf("a tick passes\n"); isLeased = false; DOWN(takeoverIn); EACH(TICK);
       DOWN(authority[0]); DOWN(authority[1]); DOWN(authority[2]) }
  od
}
