weir notification list --status read; grep -rh '^To: ' data/mail
