package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/discovery"
	"github.com/prometheus/prometheus/discovery/consul"
	"github.com/prometheus/prometheus/discovery/targetgroup"
	"go.yaml.in/yaml/v2"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func register(port int) {
	body := fmt.Sprintf(`{"Name": "scraped", "ID": "scraped-%d", "Address": "127.0.0.1", "Port": %d}`, port, port)
	request, err := http.NewRequest("PUT", "http://"+os.Getenv("CONSUL_HTTP_ADDR")+"/v1/agent/service/register", strings.NewReader(body))
	check(err)
	response, err := http.DefaultClient.Do(request)
	check(err)
	check(response.Body.Close())
}

func main() {
	var config consul.SDConfig
	check(yaml.Unmarshal([]byte("refresh_interval: 1s\nserver: "+os.Getenv("CONSUL_HTTP_ADDR")), &config))
	registry := prometheus.NewRegistry()
	metrics := config.NewDiscovererMetrics(registry, discovery.NewRefreshMetrics(registry))
	check(metrics.Register())
	discoverer, err := config.NewDiscoverer(discovery.DiscovererOptions{Metrics: metrics})
	check(err)
	groups := make(chan []*targetgroup.Group)
	go discoverer.Run(context.Background(), groups)
	time.Sleep(time.Second) // let it finish its first query and start a blocking one
	slowest := time.Duration(0)
	for port := 9100; port < 9104; port++ {
		register(port)
		since := time.Now()
		for found := false; !found; {
			for _, group := range <-groups {
				for _, target := range group.Targets {
					found = found || string(target["__address__"]) == fmt.Sprintf("127.0.0.1:%d", port)
				}
			}
		}
		slowest = max(slowest, time.Since(since))
		fmt.Println(port, "is a target after", time.Since(since))
	}
	fmt.Println("new instances are targets within 5 s:", slowest < 5*time.Second)
}
