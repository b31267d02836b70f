// Measures HashiCorp's memberlist with the scenario of MembershipSuite.java, and prints a figure per line.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

func main() {
	members, _ := strconv.Atoi(os.Args[1])
	log.SetOutput(io.Discard)
	emptyKiB := residentKiB()
	var all []*memberlist.Memberlist
	begin := time.Now()
	for i := 0; i < members; i++ {
		config := memberlist.DefaultLANConfig()
		config.Name = fmt.Sprint("member-", i)
		config.BindAddr = "127.0.0.1"
		config.BindPort = 20000 + i
		config.AdvertisePort = config.BindPort
		config.LogOutput = io.Discard
		list, err := memberlist.Create(config)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		all = append(all, list)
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
				if i != except && m.NumMembers() != count {
					return false
				}
			}
			return true
		}
	}
	if !await(120, sees(members, -1)) {
		os.Exit(1)
	}
	say("JOIN_SECONDS", time.Since(begin).Seconds())

	time.Sleep(5 * time.Second)
	bytes, cpu := sentBytes(), cpuMillis()
	time.Sleep(10 * time.Second)
	say("IDLE_BYTES", (sentBytes()-bytes)/10/float64(members))
	say("IDLE_CPU_MILLIS", (cpuMillis()-cpu)/10/float64(members))
	say("RESIDENT_KIB", (residentKiB()-emptyKiB)/float64(members))

	begin = time.Now()
	victim := members / 2
	all[victim].Shutdown()
	if await(60, sees(members-1, victim)) {
		say("DETECTION_SECONDS", time.Since(begin).Seconds())
	}
}

func await(seconds int, condition func() bool) bool {
	for end := time.Now().Add(time.Duration(seconds) * time.Second); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

func say(what string, value float64) { fmt.Printf("%s %f\n", what, value) }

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
