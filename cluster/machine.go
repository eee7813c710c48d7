package cluster

import "github.com/weir-store/weir/cluster/machine"

type (
	// Machine is the state machine that a node drives.
	Machine = machine.Machine
	// Entry is a committed log entry for the machine.
	Entry = machine.Entry
	// Replies are the outcomes of the commands in one entry.
	Replies = machine.Replies
	// Reply is the outcome of a command.
	Reply = machine.Reply
	// Encoded is a reply that another node sent.
	Encoded = machine.Encoded
	// Progress is the progress of a machine.
	Progress = machine.Progress
	// Position describes which part of the log a state contains.
	Position = machine.Position
	// Stamped is a command with the values that only the leader may add.
	Stamped = machine.Stamped
)
