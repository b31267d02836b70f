// Measures HashiCorp's memberlist with the scenario of BroadcastBench.java, and prints the same lines.
package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	size   = 128
	single = 20
	burst  = 500
)

var (
	arrived   [single + burst]atomic.Int32
	lastNanos [single + burst]atomic.Int64
	start     = time.Now()
)

type message []byte

func (m message) Invalidates(memberlist.Broadcast) bool { return false }
func (m message) Message() []byte                       { return m }
func (m message) Finished()                             {}

type member struct {
	number int
	list   *memberlist.Memberlist
	queue  *memberlist.TransmitLimitedQueue
	seen   map[uint32]bool
}

func (m *member) NodeMeta(int) []byte                         { return nil }
func (m *member) GetBroadcasts(overhead, limit int) [][]byte { return m.queue.GetBroadcasts(overhead, limit) }
func (m *member) LocalState(bool) []byte                      { return nil }
func (m *member) MergeRemoteState([]byte, bool)               {}

// NotifyMsg passes new messages on, as memberlist leaves this to its users. It is called by one goroutine.
func (m *member) NotifyMsg(bytes []byte) {
	number := binary.BigEndian.Uint32(bytes)
	if m.seen[number] || binary.BigEndian.Uint32(bytes[4:]) == uint32(m.number) {
		return
	}
	m.seen[number] = true
	now := int64(time.Since(start))
	for last := lastNanos[number].Load(); last < now && !lastNanos[number].CompareAndSwap(last, now); {
		last = lastNanos[number].Load()
	}
	arrived[number].Add(1)
	m.queue.QueueBroadcast(message(append([]byte(nil), bytes...)))
}

func main() {
	members, _ := strconv.Atoi(os.Args[1])
	log.SetOutput(io.Discard)
	emptyKiB := residentKiB()
	var all []*member
	begin := time.Now()
	for i := 0; i < members; i++ {
		m := &member{number: i, seen: map[uint32]bool{}}
		config := memberlist.DefaultLANConfig()
		config.Name = fmt.Sprint("member-", i)
		config.BindAddr = "127.0.0.1"
		config.BindPort = 20000 + i
		config.AdvertisePort = config.BindPort
		config.Delegate = m
		config.LogOutput = io.Discard
		m.queue = &memberlist.TransmitLimitedQueue{
			NumNodes:       func() int { return members },
			RetransmitMult: config.RetransmitMult,
		}
		list, err := memberlist.Create(config)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		m.list = list
		all = append(all, m)
		if i > 0 {
			if _, err := list.Join([]string{"127.0.0.1:20000"}); err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
		}
	}
	sees := func(count, except int) func() bool {
		return func() bool {
			for i, m := range all {
				if i != except && m.list.NumMembers() != count {
					return false
				}
			}
			return true
		}
	}
	if !await(120, sees(members, -1)) {
		return
	}
	say("joined one after another, s", time.Since(begin).Seconds())

	time.Sleep(5 * time.Second)
	bytes, cpu := sentBytes(), cpuMillis()
	time.Sleep(10 * time.Second)
	say("idle, bytes per second and member", (sentBytes()-bytes)/10/float64(members))
	say("idle, CPU ms per second and member", (cpuMillis()-cpu)/10/float64(members))
	say("resident memory, growth, KiB per member", (residentKiB()-emptyKiB)/float64(members))

	var millis []float64
	for i := 0; i < single; i++ {
		sent := time.Since(start)
		publish(all[rand.Intn(members)], i)
		if !await(20, func() bool { return int(arrived[i].Load()) >= members-1 }) {
			return
		}
		millis = append(millis, float64(lastNanos[i].Load()-int64(sent))/1e6)
		time.Sleep(50 * time.Millisecond)
	}
	say("first message at all others, ms", millis[0])
	sort.Float64s(millis)
	say("one message at all others, median, ms", millis[single/2])

	delivered := func() float64 {
		sum := 0
		for i := single; i < single+burst; i++ {
			sum += int(arrived[i].Load())
		}
		return float64(sum) / float64(burst*(members-1))
	}
	bytes, cpu = sentBytes(), cpuMillis()
	begin = time.Now()
	for i := 0; i < burst; i++ {
		publish(all[0], single+i)
	}
	complete := await(60, func() bool { return delivered() >= 0.99 })
	took := time.Since(begin).Seconds()
	say("share of the burst delivered", delivered())
	if complete {
		say("500 messages of one sender, 99 % delivered, s", took)
	}
	time.Sleep(500 * time.Millisecond)
	say("CPU time for these 500, ms per member", (cpuMillis()-cpu)/float64(members))
	say("bytes per message and member", (sentBytes()-bytes)/burst/float64(members))

	say("whole process after them, KiB per member", residentKiB()/float64(members))

	begin = time.Now()
	victim := members / 2
	all[victim].list.Shutdown()
	if await(60, sees(members-1, victim)) {
		say("killed member seen by all, s", time.Since(begin).Seconds())
	}
}

func publish(from *member, number int) {
	bytes := make(message, size)
	binary.BigEndian.PutUint32(bytes, uint32(number))
	binary.BigEndian.PutUint32(bytes[4:], uint32(from.number))
	from.queue.QueueBroadcast(bytes)
}

func await(seconds int, condition func() bool) bool {
	for end := time.Now().Add(time.Duration(seconds) * time.Second); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

func say(what string, value float64) { fmt.Printf("%s = %f\n", what, value) }

func cpuMillis() float64 {
	var usage syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6
}

func residentKiB() float64 {
	return field("/proc/self/status", "VmRSS:", 1)
}

// Bytes sent on the namespace's only network.
func sentBytes() float64 { return field("/proc/self/net/dev", "lo:", 9) }

func field(file, line string, index int) float64 {
	text, _ := os.ReadFile(file)
	for _, one := range strings.Split(string(text), "\n") {
		if words := strings.Fields(one); len(words) > index && words[0] == line {
			value, _ := strconv.ParseFloat(words[index], 64)
			return value
		}
	}
	return 0
}
