# Prints a line for each row that a user reads, with its owner, its target and whether the user can change it: once
# from PostgreSQL, and once from Weir with the IDs translated back. It then tries the rules, the constraint and the cascade.
cat user-ids.csv project-ids.csv task-ids.csv | awk -F, '$1 + 0 { print "s/" $3 "/" $2 "/g" }' > former.sed
for user in 1:Ann 2:Ben 3:Cem 5:Eve; do
	token=$(login ${user#*:})
	for table in project:name:NULL task:title:project_id note:body:task_id; do
		IFS=: read -r type column target <<< $table
		psql -XAtq -F ' ' -P null=null -c "SET ROLE planner_app; SET app.user_id = ${user%:*}" -c "
			WITH changed AS (UPDATE ${type}s SET $column = $column RETURNING id)
			SELECT '$user', '$type', id, user_id, $target, id IN (SELECT id FROM changed) FROM ${type}s" | sed 's/^/postgres /'
		WEIR_TOKEN=$token weir object list --type $type -o json | jq -r ".items[] | \"\(.id) \(.data.id) \(.owner_id) \(.data.$target)\"" | while read -r id rest; do
			changes=f
			WEIR_TOKEN=$token weir object modify $id --set '{"seen":true}' > /dev/null 2>&1 && changes=t
			echo "weir $user $type $rest $changes" | sed -f former.sed
		done
	done
done
echo compared
ben=$(login Ben)
WEIR_TOKEN=$ben weir object modify $(new_id task-ids.csv 3) --set '{"approved":true}' || echo "not for Ben"
WEIR_TOKEN=$ben weir object modify $(new_id task-ids.csv 3) --set '{"parent_id":null}' || echo "keys stay"
WEIR_TOKEN=$(login Ann) weir object modify $(new_id task-ids.csv 3) --set '{"approved":true}' -o json
WEIR_TOKEN=$ben weir object create --type note --data '{"task_id":"'$(new_id task-ids.csv 2)'"}' || echo "one note"
weir object delete $(new_id task-ids.csv 3) --act-as $(new_id user-ids.csv 1)
weir object delete $(new_id note-ids.csv 2) --act-as $(new_id user-ids.csv 2)
weir object delete $(new_id task-ids.csv 2) --act-as $(new_id user-ids.csv 2)
weir object delete $(new_id task-ids.csv 1) --act-as $(new_id user-ids.csv 1) || echo "a private note restricts"
weir principal resume $(new_id user-ids.csv 4)
weir object delete $(new_id project-ids.csv 2) --act-as $(new_id user-ids.csv 4)
await tombstoned weir object list --type task --include tombstoned --owned-only --act-as $(new_id user-ids.csv 3)
