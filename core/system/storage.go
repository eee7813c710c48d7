package system

import "github.com/weir-store/weir/core/op"

// StorageOps has the operations on the backend of files.
var StorageOps = &op.Set{Noun: "storage", Group: "Cluster", Short: "Inspect the storage of files", Doc: "The bytes of files are stored as " +
	"encrypted chunks, on the disks of the nodes or in S3."}

// Storage describes the backend of files.
type Storage struct {
	Backend      string        `json:"backend" doc:"local, or s3://BUCKET/PREFIX"`
	DetectedFrom string        `json:"detected_from" doc:"the setting that chose the backend on the answering node, or default"`
	Healthy      bool          `json:"healthy" doc:"whether the backend works and, if it is local, each node has all chunks"`
	Problem      string        `json:"problem,omitempty" doc:"why the storage is not healthy"`
	Nodes        []StorageNode `json:"nodes" doc:"the nodes, ordered by ID; empty for S3"`
}

// StorageNode counts the chunks that a node lacks.
type StorageNode struct {
	NodeID  string `json:"node_id" doc:"the node ID"`
	Missing int64  `json:"missing" doc:"the number of chunks that the node has yet to fetch"`
	Damaged int64  `json:"damaged" doc:"the number of chunks that the node found damaged and has not repaired yet"`
	Error   string `json:"error,omitempty" doc:"why the numbers are unknown or may be too low"`
}

// StorageInput is empty.
type StorageInput struct{}

// ShowStorage reports the backend of files and its health. It works without a leader.
var ShowStorage = op.NewLocal(StorageOps, op.Spec[StorageInput, Storage]{
	Name:    "status",
	Summary: "Show where the bytes of files are stored, and which chunks each node lacks.",
	Route:   "GET /v1/storage",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  Storage{Backend: "local", DetectedFrom: "default", Healthy: true, Nodes: []StorageNode{{NodeID: "n1"}}},
})
