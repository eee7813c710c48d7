weir object get "$plan" --act-as Bob || echo 'Bob has lost the plan'
