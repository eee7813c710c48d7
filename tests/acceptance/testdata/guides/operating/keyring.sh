# Only the copy from after the rotation opens the new backup.
weir backup verify backups --keyring keyring-1 > /dev/null 2>&1 || echo "the old copy is rejected"
weir backup verify backups --keyring keyring-2
