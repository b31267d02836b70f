/*
 * The cold start of a ring without a store, and its recovery after voters have restarted and lost their memory.
 * The ring expects three members, 0 to 2. Member 3 is a newcomer, which starts at any time.
 *
 * Every recovery makes a ring of its own, and reconfiguration.pml shows that one ring gives a key one owner. This
 * model asserts that two rings never have leases at the same time, and that the later one has the higher tokens.
 * So it follows two rings: one that runs and one recovery, or two recoveries that overlap in any way. To these, a
 * member that joins a third recovery is like one that restarts. Members restart any number of times. Only by a
 * restart can one go from a recovery with a higher epoch to one with a lower, and the printed runs leave that out.
 *
 * It assumes:
 * - Clock rates differ by less than the margin, so a wait that begins after a grant outlasts that grant at its holder.
 *   Nothing else is known about time: a grant lasts until somebody has waited for its end. The coordinator waits as
 *   long as any reply asks for: a lease, or what is left of one since the start of a process that has granted none.
 * - Any message may be lost, or delayed for any time. Where one can only help a recovery or a lease along, it arrives
 *   at once, since that is the dangerous case.
 * - The wall clocks are right. If they are not, the members have disks, and recoveries do not overlap.
 * - A coordinator has heard of the newcomer once that has started, and nobody is forced to leave. Otherwise four
 *   members can make two rings, which is the "second cold start" of limitations.md. The start TwoVoters does without
 *   that: a ring has two voters, which keep their memory, and each recovery has heard of one other member.
 * - A member that has given its vote to a recovery serves no older ring while that recovery lasts.
 * The first poll only keeps a recovery from disturbing a ring that runs. Here it may always succeed, so safety does not
 * rest on it. The coordinator is any member, and one that has crashed takes no steps.
 */
#define MEMBERS 4
#define NEWCOMER 3
#define EVERYBODY 15
#define bit(member) (1 << (member))
#define has(set, member) (((set) >> (member)) & 1)
#define isMajority(set) (((set) & ((set) - 1)) != 0) /* two or more */
#define max(a, b) ((a) > (b) -> (a) : (b))

mtype:Start = {Cold, ThreeVoters, TwoVoters};
mtype:Start start;
bool hasNewcomer;
bool hasWrongClocks;
byte clock = 2;     /* an epoch that is taken from a right clock */
byte disk[MEMBERS]; /* the highest epoch under which a member has granted a lease */

mtype:Phase = {Idle, Polling, CollectingVotes, Waiting, Committed};
typedef Ring {
    mtype:Phase phase = Idle;
    byte epoch;

    /* Sets of members. One drops out of these two when it gets a new id, by a restart or by giving up its vote. */
    byte votes;  /* its voters, or before the commit those that have given it their votes */
    byte waited; /* those that had given them before the coordinator's wait */

    bool knewNewcomer; /* when that wait began */

    /* The present round of the poll. */
    byte confirmed; /* those that have replied with an id in waited */
    bool hasNewId   /* whether one has replied with an id that the round before did not bring */
};
Ring ring[2]; /* in the order of their commits */

byte running;   /* the members whose grants in ring 0 may still run, whatever has become of them */
byte outlasted; /* those of them whose grants the next wait of recovery 1 will outlast */

inline getNewId(member) {
    ring[0].votes = ring[0].votes & ~bit(member);
    ring[0].waited = ring[0].waited & ~bit(member);
    ring[1].votes = ring[1].votes & ~bit(member);
    ring[1].waited = ring[1].waited & ~bit(member)
}

inline assertSingleOwnership() {
    assert(ring[1].phase != Committed || !isMajority(running))
}

/* A voter of ring 0 writes the epoch to its disk, and grants a lease. */
inline grant(member) {
    printf("member %d grants a lease in ring 0\n", member);
    disk[member] = (hasWrongClocks && !WITHOUT_EPOCH_ON_DISK -> ring[0].epoch : 0);
    running = running | bit(member);
    outlasted = outlasted & ~bit(member);
    assertSingleOwnership()
}

/* The voters of ring 0 give a lost vote to this member. */
#define maySeat(member) (start == ThreeVoters && isMajority(ring[0].votes) && !has(ring[0].votes, member) \
    && (!has(ring[1].votes, member) || WITHOUT_IGNORING_OLDER_RINGS))
inline seat(member) {
    printf("member %d becomes a voter of ring 0\n", member);
    ring[0].votes = ring[0].votes | bit(member);
    if /* A ring has no more than three. */
    :: ring[0].votes == EVERYBODY -> select (m : 0 .. MEMBERS - 1); ring[0].votes = EVERYBODY & ~bit(m); m = 0
    :: else
    fi
}

/* A member gets a poll for votes. */
#define isPolled(r, member) (ring[r].phase == CollectingVotes && !has(ring[r].votes, member) \
    && (ring[r].epoch > disk[member] || !hasWrongClocks) && (start != TwoVoters || member != NEWCOMER - r))
inline giveVote(r, member) {
    printf("member %d gives its vote to recovery %d\n", member, r);
    if
    :: !WITHOUT_GIVING_UP_VOTES -> getNewId(member)
    :: else
    fi;
    ring[r].votes = ring[r].votes | bit(member);
    ring[r].hasNewId = !WITHOUT_POLLING_AFTER_LATECOMERS;
    /* Then another round follows, so there is no use in remembering this one. */
    ring[r].confirmed = (ring[r].hasNewId && !WITHOUT_CONFIRMING -> 0 : ring[r].confirmed);
    outlasted = (r == 1 -> outlasted | running & bit(member) : outlasted)
}

/* The conditions for a recovery. */
#define missing(present, knowsNewcomer) (knowsNewcomer && start != TwoVoters -> EVERYBODY & ~present : 0)
#define hasLastVoters(present) (start != TwoVoters || has(present, 0) && has(present, 1))
#define mayRecover(present, knowsNewcomer) ((isMajority(present) || WITHOUT_MAJORITY && present != 0) \
    && (!isMajority(missing(present, knowsNewcomer)) || WITHOUT_COUNTING_THE_MISSING) \
    && (hasLastVoters(present) || WITHOUT_LAST_VOTERS))

/* Those that have given their votes reply again. */
inline startRound(r) {
    ring[r].phase = CollectingVotes;
    ring[r].confirmed = (WITHOUT_CONFIRMING -> ring[r].confirmed : ring[r].waited);
    ring[r].hasNewId = false
}

/* A reply from an id that has ended since could only start a wait that nobody confirms, so those are left out. */
inline startWaiting(r) {
    printf("recovery %d waits\n", r);
    ring[r].phase = Waiting;
    ring[r].waited = ring[r].votes;
    ring[r].knewNewcomer = hasNewcomer;
    ring[r].confirmed = (WITHOUT_CONFIRMING -> ring[r].votes : 0);
    ring[r].hasNewId = false
}

inline endWaiting(r) {
    printf("recovery %d has waited, and polls again\n", r);
    if
    :: r == 1 && !WITHOUT_WAITING -> running = running & ~outlasted; outlasted = 0
    :: else
    fi;
    startRound(r)
}

/*
 * Those that have waited must still meet the conditions, or another ring may have run meanwhile. And they must have
 * replied after each latecomer, which may come from such a ring. A ring without two voters harms nobody.
 */
#define mayCommit(r) (mayRecover(ring[r].confirmed, ring[r].knewNewcomer) && !ring[r].hasNewId \
    && isMajority(ring[r].votes) && (r == 0 || ring[0].phase == Committed))
inline commit(r) {
    if
    :: !hasWrongClocks && !WITHOUT_TIME_OF_COMMIT -> clock++; ring[r].epoch = clock
    :: else
    fi;
    printf("recovery %d commits with epoch %d\n", r, ring[r].epoch);
    assert(!(REACH_LATECOMER_VOTES && ring[r].votes != ring[r].waited));
    if
    :: r == 0 ->
        assert(!(REACH_COLD_START && start == Cold));
        running = ring[0].votes
    :: else ->
        assert(ring[1].epoch > ring[0].epoch); /* growing tokens */
        assert(!(REACH_RECOVERY && start == ThreeVoters))
    fi;
    ring[r].phase = Committed;
    assertSingleOwnership();
    ring[r].waited = 0;
    ring[r].knewNewcomer = false;
    ring[r].confirmed = 0
}

inline coordinate(r) {
    if
    :: ring[r].phase == Idle -> ring[r].phase = Polling
    :: ring[r].phase == Polling ->
        if /* With right clocks, only the epoch of the commit matters. */
        :: hasWrongClocks -> ring[r].epoch = ring[0].epoch - 1
        :: hasWrongClocks -> ring[r].epoch = ring[0].epoch + 1
        :: !hasWrongClocks && WITHOUT_TIME_OF_COMMIT -> clock++; ring[r].epoch = clock
        :: else
        fi;
        printf("recovery %d collects votes\n", r);
        startRound(r)
    :: d_step { ring[r].phase == CollectingVotes && mayRecover(ring[r].votes, hasNewcomer) -> startWaiting(r) }
    :: d_step { ring[r].phase == Waiting -> endWaiting(r) }
    :: d_step { ring[r].phase == CollectingVotes && ring[r].hasNewId ->
            printf("recovery %d polls again\n", r); startRound(r) }
    :: d_step { ring[r].phase == CollectingVotes && mayCommit(r) -> commit(r) }
    fi
}

#define isUp(member) (member != NEWCOMER || hasNewcomer)
#define hasVote(member) has(ring[0].votes | ring[1].votes, member)
inline act(member) {
    if
    :: d_step { isUp(member) && isPolled(0, member) -> giveVote(0, member) }
    :: d_step { isUp(member) && isPolled(1, member) -> giveVote(1, member) }
    :: d_step { ring[0].phase == Committed && has(ring[0].votes & ~(running & ~outlasted), member) -> grant(member) }
    :: atomic { isUp(member) && maySeat(member) -> seat(member) }
    :: d_step { hasVote(member) && start != TwoVoters -> printf("member %d restarts\n", member); getNewId(member) }
    fi
}

active proctype cluster() {
    byte m;
    atomic {
        if
        :: start = Cold
        :: start = TwoVoters
        :: start = ThreeVoters;
            ring[0].phase = Committed;
            ring[0].epoch = clock;
            ring[0].votes = 7;
            if
            :: hasWrongClocks = true
            :: skip
            fi;
            grant(0);
            grant(1)
        fi;
        printf("the start is %e; wrong clocks: %d\n", start, hasWrongClocks)
    }
end:
    do
    :: atomic { coordinate(0) }
    :: atomic { coordinate(1) }
    :: act(0)
    :: act(1)
    :: act(2)
    :: act(NEWCOMER)
    :: d_step { !hasNewcomer -> printf("member 3 starts\n"); hasNewcomer = true }
    od
}
