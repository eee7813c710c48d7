// Package sim runs a whole cluster in one process and in virtual time, injects faults on a
// schedule derived from a seed, and checks what its clients observed. The nodes are real,
// including TLS and Raft's messages. Network, disks, clocks and crashes are simulated. A
// schedule of half a minute takes about a second, so thousands of them can run in a night.
package sim
