package cluster

import "github.com/weir-store/weir/cluster/apply"

type (
	// Machine is the state machine that a node drives.
	Machine = apply.Machine
	// Entry is a committed log entry for the machine.
	Entry = apply.Entry
	// Replies are the outcomes of the commands in one entry.
	Replies = apply.Replies
	// Reply is the outcome of a command.
	Reply = apply.Reply
	// Encoded is a reply that another node sent.
	Encoded = apply.Encoded
	// Progress is the progress of a machine.
	Progress = apply.Progress
	// Position describes which part of the log a state contains.
	Position = apply.Position
	// Stamped is a command with the values that only the leader may add.
	Stamped = apply.Stamped
)
