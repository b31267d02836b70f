package main

import (
	"fmt"
	"time"

	"github.com/hashicorp/consul/api"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	client, err := api.NewClient(api.DefaultConfig())
	check(err)
	check(client.Agent().ServiceRegister(&api.AgentServiceRegistration{ID: "go-1", Name: "go", Port: 9000,
		Tags: []string{"v1"}, Check: &api.AgentServiceCheck{TTL: "30s"}}))
	check(client.Agent().UpdateTTL("service:go-1", "fine", "passing"))
	var meta *api.QueryMeta
	found := []*api.ServiceEntry{}
	for len(found) == 0 {
		found, meta, err = client.Health().Service("go", "v1", true, nil)
		check(err)
	}
	go func() {
		time.Sleep(300 * time.Millisecond)
		check(client.Agent().FailTTL("service:go-1", "bad"))
	}()
	left, _, err := client.Health().Service("go", "", true, &api.QueryOptions{WaitIndex: meta.LastIndex, WaitTime: time.Minute})
	check(err)
	_, err = client.KV().Put(&api.KVPair{Key: "a/b c", Value: []byte("x"), Flags: 42}, nil)
	check(err)
	pair, _, err := client.KV().Get("a/b c", nil)
	check(err)
	check(client.Agent().ServiceDeregister("go-1"))
	fmt.Println(len(found), "instance, then", len(left), "and the key", pair.Key, "with", pair.Flags)
}
