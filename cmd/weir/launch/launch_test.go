package launch

import (
	"os"
	"path/filepath"
	"testing"
)

func TestInstructionsNameOnlyAKeyFileThatExists(t *testing.T) {
	file := filepath.Join(t.TempDir(), "root.key")
	if token, _ := firstKey(file, false); token != "YOUR_API_KEY" {
		t.Errorf("without the file: %s", token)
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if token, _ := firstKey(file, false); token != "$(cat "+file+")" {
		t.Errorf("with the file: %s", token)
	}
}
