package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net/http"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/weir-store/weir/cmd/weir/bench"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
)

func etcdLeader(ctx context.Context, s *store) (leader string) {
	for _, url := range s.urls {
		var status struct {
			Header struct {
				Member string `json:"member_id"`
			}
			Leader string
		}
		ask(ctx, url, http.MethodPost, "/v3/maintenance/status", "{}", &status)
		if status.Leader == status.Header.Member && status.Leader != "" {
			leader = url
		}
	}
	fatal.Require(leader != "", "etcd has no leader")
	return leader
}

// putKey returns a unique key.
func putKey(run uint64, client, n int) []byte {
	return fmt.Appendf(nil, "put/%016x/%06d/%012d", run, client, n)
}

func readKey(n int) []byte { return fmt.Appendf(nil, "read/%06d", n) }

// etcdJSON returns clients for the JSON gateway of the leader.
func etcdJSON(kind callKind) opener { return overHTTP(etcdLeader, etcdThings, kind) }

// etcdThings creates the keys for reads.
func etcdThings(ctx context.Context, url string) {
	cl, value := etcdClient(url), make([]byte, size)
	for i := range things {
		bench.Fill(value, rand.New(rand.NewPCG(1, uint64(i))))
		fatal.Must(cl.Put(ctx, string(readKey(i)), string(value)))
	}
	fatal.Check(cl.Close())
}

func etcdClient(url string) *clientv3.Client {
	return fatal.Must(clientv3.New(clientv3.Config{Endpoints: []string{url}, DialTimeout: timeout}))
}

var jsonType = []load.Field{{Name: "Content-Type", Value: "application/json"}}

func putJSON(c *caller, s load.Server, run uint64, client int) {
	text := base64.StdEncoding
	key, value := putKey(run, client, 0), make([]byte, size)
	body := fmt.Appendf(nil, `{"key":"%s","value":"%s"}`, text.EncodeToString(key), text.EncodeToString(value))
	request := s.Request("POST", "/v3/kv/put", jsonType, body)
	keys, values := part(request, text.AppendEncode(nil, key)), part(request, text.AppendEncode(nil, value))
	n := 0
	c.next = func() []byte {
		n++
		bench.Fill(value, c.random)
		text.Encode(keys, putKey(run, client, n))
		text.Encode(values, value)
		return request
	}
	c.good = func([]byte) bool { return true }
}

func rangeJSON(c *caller, s load.Server, _ uint64, _ int) {
	text := base64.StdEncoding
	requests := make([][]byte, things)
	for i := range requests {
		requests[i] = s.Request("POST", "/v3/kv/range", jsonType, []byte(`{"key":"`+text.EncodeToString(readKey(i))+`"}`))
	}
	c.next = func() []byte { return requests[c.random.IntN(things)] }
	c.good = func(body []byte) bool { return bytes.Contains(body, []byte(`"kvs":[{`)) }
}

// shared is the number of callers that share a connection of etcd's client.
const shared = 8

// etcdGRPC returns clients that use etcd's own client on the leader.
func etcdGRPC(ctx context.Context, s *store, run uint64) func(int) (load.Caller, error) {
	leader := etcdLeader(ctx, s)
	var last *clientv3.Client
	return func(n int) (load.Caller, error) {
		if n%shared == 0 {
			last = etcdClient(leader)
		}
		return &grpcCaller{client: last, number: n, run: run, random: rand.New(rand.NewPCG(run, uint64(n))), value: make([]byte, size)}, nil
	}
}

type grpcCaller struct {
	client    *clientv3.Client
	run       uint64
	number, n int
	random    *rand.Rand
	value     []byte
}

// Call implements load.Caller.
func (c *grpcCaller) Call(ctx context.Context) error {
	c.n++
	bench.Fill(c.value, c.random)
	if _, err := c.client.Put(ctx, string(putKey(c.run, c.number, c.n)), string(c.value)); err != nil {
		return &load.Error{Code: "put", Detail: err.Error()}
	}
	return nil
}

// Close implements load.Caller.
func (c *grpcCaller) Close() {
	if c.number%shared == 0 {
		_ = c.client.Close() // no call is in progress
	}
}
