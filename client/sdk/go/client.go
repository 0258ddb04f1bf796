// SPDX-License-Identifier: Apache-2.0

// Package souk is a client for Souk, with retries, failover and resumable streams.
// The messages are in package souk/v1. Every error of a call is an *Error.
package souk

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
)

// Options configures a client. The zero value means plain text and the default timeouts.
type Options struct {
	TLS *tls.Config
	// APIKey is sent as a bearer token. It needs TLS, unless every address is loopback.
	APIKey string
	// Timeout limits a call with all its attempts, unless its context has a deadline.
	Timeout time.Duration
	// OutageTimeout is how long a sender or watch tries to reconnect.
	OutageTimeout time.Duration
	// StallTimeout is how long a sender or watch waits for a silent node.
	StallTimeout time.Duration
	// MaxCalls limits the unary calls in progress. Further ones wait within their timeout.
	MaxCalls uint
	// DialOptions are added to each connection, for interceptors and stats handlers.
	DialOptions []grpc.DialOption
}

// LoadTLS reads PEM files. Without an authority, the system's CAs verify the nodes.
// The certificate and its key may both be empty.
func LoadTLS(authority, certificate, key string) (*tls.Config, error) {
	config := &tls.Config{}
	if authority != "" {
		pem, err := os.ReadFile(authority)
		if err != nil {
			return nil, err
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s has no PEM certificate", authority)
		}
	}
	if (certificate == "") != (key == "") {
		return nil, errors.New("a client certificate and its key must be given together")
	}
	if certificate != "" {
		pair, err := tls.LoadX509KeyPair(certificate, key)
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// Client calls one Souk cluster. It is safe for concurrent use.
type Client struct {
	options   Options
	nodes     []*node
	calls     chan struct{} // an element for each unary call in progress
	closed    context.Context
	setClosed context.CancelFunc

	mutex sync.Mutex // guards turn and each node's avoidUntil
	turn  int
}

type node struct {
	connection *grpc.ClientConn
	avoidUntil time.Time
}

// NewClient takes host:port addresses, separated by commas. It connects on first use.
func NewClient(addresses string, options Options) (*Client, error) {
	if options.APIKey != "" && !apiKeyPattern.MatchString(options.APIKey) {
		return nil, errors.New("the API key must begin with souk_ and be printable ASCII without spaces")
	}
	options.Timeout = cmp.Or(options.Timeout, policyTimeout)
	options.OutageTimeout = cmp.Or(options.OutageTimeout, policyOutageTimeout)
	options.StallTimeout = cmp.Or(options.StallTimeout, policyStallTimeout)
	c := &Client{options: options, calls: make(chan struct{}, cmp.Or(options.MaxCalls, policyCallsMax))}
	c.closed, c.setClosed = context.WithCancel(context.Background())
	for address := range strings.SplitSeq(addresses, ",") {
		connection, err := dial(strings.TrimSpace(address), options)
		if err != nil {
			c.Close()
			return nil, err
		}
		c.nodes = append(c.nodes, &node{connection: connection})
	}
	c.turn = rand.IntN(len(c.nodes))
	return c, nil
}

func dial(address string, options Options) (*grpc.ClientConn, error) {
	if !addressPattern.MatchString(address) {
		return nil, fmt.Errorf("the address %q is not host:port", address)
	}
	transport := insecure.NewCredentials()
	if options.TLS != nil {
		transport = credentials.NewTLS(options.TLS)
	} else if options.APIKey != "" && !loopbackPattern.MatchString(address) {
		return nil, fmt.Errorf("an API key needs TLS, because %s is not a loopback address", address)
	}
	reconnect := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: policyKeepaliveTimeout}
	reconnect.Backoff.MaxDelay = policyReconnectMax
	own := []grpc.DialOption{grpc.WithTransportCredentials(transport),
		grpc.WithNoProxy(), grpc.WithDisableRetry(), grpc.WithDisableServiceConfig(),
		grpc.WithConnectParams(reconnect),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: policyKeepalive, Timeout: policyKeepaliveTimeout}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(policyResponseMaxBytes))}
	return grpc.NewClient("dns:///"+address, append(own, options.DialOptions...)...)
}

// Close closes the connections, and cancels open calls and streams.
func (c *Client) Close() {
	c.setClosed()
	for _, node := range c.nodes {
		node.connection.Close()
	}
}

func (c *Client) authorized(ctx context.Context) context.Context {
	if c.options.APIKey == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.options.APIKey)
}

// pick returns the next node in turn that is not avoided, or else the one that failed longest ago.
func (c *Client) pick() *node {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	now, start := time.Now(), c.turn+1
	wait := func(index int) time.Duration { return max(c.nodes[index].avoidUntil.Sub(now), 0) }
	for step := range c.nodes {
		if index := (start + step) % len(c.nodes); step == 0 || wait(index) < wait(c.turn) {
			c.turn = index
		}
	}
	node := c.nodes[c.turn]
	if !node.avoidUntil.IsZero() { // one call finds out whether it is back
		node.avoidUntil = now.Add(policyAvoid)
	}
	return node
}

// report records how an attempt ended.
func (c *Client) report(node *node, err *Error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	node.avoidUntil = time.Time{}
	if err != nil && err.transient() {
		node.avoidUntil = time.Now().Add(policyAvoid)
	}
}
