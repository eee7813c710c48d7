weir schedule apply cleanup --cron '0 3 * * *' --overlap forbid --job '{"queue":"reports","name":"report.cleanup"}' -o json
