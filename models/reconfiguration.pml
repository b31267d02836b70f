/*
 * Leases, evictions, changes of voters and the hand-off of one key, in a ring without a store.
 * Three members vote at first, and a newcomer can replace any of them.
 *
 * The model follows the lease of one member, the holder, and asserts that it never has the key once another member
 * has taken it with a higher token. The others get a lease whenever they like. That covers both single ownership and
 * growing tokens: each configuration gives the key to one member, so two owners have different tokens, and the one
 * with the lower token is the holder of this model. The holder may be any member, voter or not.
 *
 * It assumes:
 * - Single-decree Paxos. A configuration is chosen once a majority of the voters has accepted it, and these accept no
 *   other afterwards. Until then an acceptance only holds a voter back, so the majority accepts in one step.
 * - Clock rates differ by less than the margin, so a wait that begins after a grant outlasts that grant at the holder.
 *   Nothing else is known about time: a grant lasts until somebody has waited for its end.
 * - Any message may be lost, or delayed for any time. So a member learns any newer configuration at any time or never,
 *   and a voter may answer any request that the holder has ever sent.
 * - Nobody loses its memory, which recovery.pml covers. A member that has crashed or is paused takes no steps.
 * - Weights do not change. A lower weight works like leaving, and a higher one like joining.
 * - At most CHANGES configurations follow the first. Each changes one entry, or one voter, or both.
 */
#ifndef CHANGES
#define CHANGES 3
#endif

#define MEMBERS 4
#define has(set, member) (((set) >> (member)) & 1)

typedef Configuration {
    byte voters;      /* a set of members */
    byte votersEpoch; /* in which they last changed */
    byte released;    /* the last epoch whose newcomers the holder has made way for; 0 if it has no entry */
    byte rivalSince   /* when a member entered that outranks the holder for the key; 0 if there is none */
};
Configuration at[CHANGES + 2]; /* by epoch */
byte latest = 1;
#define hasEntry(e) (at[e].released > 0)
#define ranksFirst(e) (hasEntry(e) && at[e].rivalSince == 0)

/* The epoch in which each voter has last accepted a successor. It may still be there, or have learnt any later one. */
byte acceptedIn[MEMBERS];
byte evictions; /* the epochs that have evicted the holder */

/* The holder. While it is Releasing, its listeners still work on the key. */
mtype:KeyState = {Idle, Owning, Releasing, Leaving};
mtype:KeyState key = Idle;
byte epoch = 1;
byte token;

/* Its grants that still run. An Earlier one was made before the voters last changed. */
mtype:Age = {None, Earlier, Recent};
mtype:Age grant[MEMBERS] = None;
mtype:Age oldLease = None; /* made by voters that the holder has since seen replaced */
#define twoOf(test) ((grant[0] test) + (grant[1] test) + (grant[2] test) + (grant[3] test) >= 2 - WITHOUT_MAJORITY)
#define isLeased (oldLease != None || twoOf(!= None))

byte othersToken; /* the highest with which another member has taken the key */

/* Rule 1: the holder stops by itself when its lease ends. */
inline checkLease() {
    if
    :: !isLeased && key != Leaving && !WITHOUT_EXPIRY -> key = Idle; token = 0
    :: else
    fi
}

/* MemberLease.onConfiguration and LeaseHolder.onConfiguration. */
inline learn(e) {
    if
    :: at[e].votersEpoch != at[epoch].votersEpoch -> /* grants of different sets of voters do not add up */
        oldLease = (twoOf(== Recent) -> Recent : (oldLease == None && twoOf(!= None) -> Earlier : oldLease));
        for (v : 0 .. MEMBERS - 1) { grant[v] = None }
    :: else
    fi;
    epoch = e;
    if
    :: key == Leaving || !hasEntry(e) -> key = Idle; token = 0
    :: key == Owning && hasEntry(e) && !ranksFirst(e) -> key = Releasing
    :: else
    fi
}

/* Voter.grant: a voter answers only requests from its own epoch. */
#define withholds(e) (has(evictions, e + 1) && !WITHOUT_REFUSING_THE_EVICTED /* rule 2 */ \
    || at[e + 1].votersEpoch == e + 1 && !WITHOUT_STOPPING_OLD_VOTERS)    /* rule 3 */
#define mayGrant(v, e) (hasEntry(e) && (acceptedIn[v] < e || acceptedIn[v] == e && !withholds(e)))

/* The holder counts the answers to all requests that it has sent to its present voters. */
inline renewWith(voter) {
    has(at[epoch].voters, voter) && grant[voter] != Recent;
    for (e : at[epoch].votersEpoch .. epoch) {
        if
        :: mayGrant(voter, e) -> printf("voter %d grants a lease in epoch %d\n", voter, e); grant[voter] = Recent; break
        :: else
        fi
    }
}

/* A report reaches the Planner of the epoch in which it was sent. */
#define reports (epoch == latest || WITHOUT_EPOCH_IN_REPORTS)
#define hasReleased (key != Releasing || WITHOUT_WAITING_FOR_LISTENERS)
#define current at[latest]
#define next at[latest + 1]

inline replace(voter) {
    printf(" voter %d is replaced,", voter);
    next.voters = 15 - (1 << voter);
    next.votersEpoch = latest + 1
}

/* Planner.plan. */
inline plan() {
    next.voters = current.voters;
    next.votersEpoch = current.votersEpoch;
    next.released = current.released;
    next.rivalSince = current.rivalSince;
    printf("epoch %d:", latest + 1);
    if
    :: hasEntry(latest) ->
        printf(" the holder is evicted,");
        next.released = 0;
        evictions = evictions | 1 << (latest + 1)
    :: hasEntry(latest) && reports ->
        printf(" the holder has released its keys and leaves,");
        next.released = 0;
        key = (WITHOUT_KEEPING_TO_THE_REPORT -> Idle : Leaving);
        token = 0
    :: !hasEntry(latest) && !hasEntry(epoch) && reports ->
        printf(" the holder enters,");
        next.released = latest + 1
    :: hasEntry(latest) && current.released < current.rivalSince && reports && hasReleased ->
        printf(" the holder has made way,");
        next.released = latest
    :: printf(" a rival enters or leaves,");
        next.rivalSince = (current.rivalSince == 0 -> latest + 1 : 0)
    :: skip
    fi;
    if /* The first three voters are alike, so it does not matter which of them goes first. */
    :: has(current.voters, 0) && current.votersEpoch > 1 -> replace(0)
    :: has(current.voters, 1) && current.votersEpoch > 1 -> replace(1)
    :: has(current.voters, 2) -> replace(2)
    :: has(current.voters, 3) -> replace(3)
    :: skip
    fi
}

/* Voter.onAccept. */
inline onAccept(v) {
    printf(" %d", v);
    acceptedIn[v] = latest;
    /* Rule 2: it accepts an eviction only when its own last grant has ended. */
    grant[v] = (has(evictions, latest + 1) && !WITHOUT_WAITING_FOR_OWN_GRANT -> None : grant[v])
}

inline endEarlierGrants() {
    oldLease = (oldLease == Earlier -> None : oldLease);
    for (v : 0 .. MEMBERS - 1) { grant[v] = (grant[v] == Earlier -> None : grant[v]) }
}

inline ageGrants() {
    oldLease = (oldLease == Recent -> Earlier : oldLease);
    for (v : 0 .. MEMBERS - 1) { grant[v] = (grant[v] == Recent -> Earlier : grant[v]) }
}

/* All voters but e accept the plan. */
inline commit() {
    printf(" accepted by");
    for (v : 0 .. MEMBERS - 1) {
        if
        :: has(current.voters, v) && v != e -> onAccept(v)
        :: else
        fi
    }
    printf("\n");
    if /* Rule 3: new voters evict nobody for the length of a lease. */
    :: has(evictions, latest + 1) && !WITHOUT_WAITING_FOR_OLD_VOTERS -> endEarlierGrants()
    :: else
    fi;
    if
    :: next.votersEpoch != current.votersEpoch -> ageGrants()
    :: else
    fi;
    latest++;
    checkLease()
}

inline choose() {
    plan();
    if /* the voter that does not accept */
    :: has(current.voters, 0) -> e = 0
    :: has(current.voters, 1) && latest > 1 -> e = 1 /* at first it is like voter 0 */
    :: has(current.voters, 2) -> e = 2
    :: has(current.voters, 3) -> e = 3
    fi;
    d_step { commit() }
}

inline anotherTakes(theirToken) {
    if
    :: theirToken > othersToken ->
        printf("another member takes the key with token %d\n", theirToken);
        othersToken = theirToken
    :: else
    fi
}

/* Everybody takes the key as early as the rules allow, since waiting would only be safer. */
inline takeKey() {
    if
    :: key == Idle && isLeased && ranksFirst(epoch) ->
        printf("the holder takes the key with token %d\n", epoch);
        key = Owning;
        token = epoch;
        assert(!(REACH_KEY_RETURNS && othersToken > 0))
    :: else
    fi;
    if
    :: !hasEntry(latest) ->
        anotherTakes(latest);
        assert(!(REACH_EVICTION_BY_NEW_VOTERS && has(evictions, latest) && at[latest - 1].votersEpoch > 1))
    /* Rule 4, as in Handoff.available: the release is in the configuration... */
    :: hasEntry(latest) && current.rivalSince > 0 &&
        (current.released >= current.rivalSince || WITHOUT_WAITING_FOR_RELEASE) ->
        anotherTakes(latest);
        assert(!REACH_HAND_OFF)
    :: else
    fi;
    if /* ...or the holder has told the rival that it is only busy with other keys. That holds while it stays. */
    :: hasEntry(epoch) && at[epoch].rivalSince > 0 && key == Idle ->
        e = (current.rivalSince == at[epoch].rivalSince -> latest : epoch);
        anotherTakes(e)
    :: else
    fi
}

active proctype ring() {
    byte v, e;
    at[1].voters = 7;
    at[1].votersEpoch = 1;
    at[1].released = 1;
end:
    do
    :: atomic {
        if
        :: renewWith(0)
        :: renewWith(1)
        :: renewWith(2)
        :: renewWith(3)
        :: epoch < latest ->
            select (e : epoch + 1 .. latest);
            printf("the holder learns epoch %d\n", e);
            d_step { learn(e) }
        :: key == Releasing -> printf("the holder's listeners return\n"); key = Idle; token = 0
        :: latest <= CHANGES -> choose()
        fi;
        skip; /* Spin allows no jump to a d_step */
        d_step {
            takeKey();
            assert(key == Idle || key == Leaving || token > othersToken);
            v = 0;
            e = 0
        }
    }
    od
}
