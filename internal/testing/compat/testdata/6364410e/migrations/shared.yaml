# What the migrations in this directory share, written by flinkmm2 init --all.
# It can have any field of a migration.yaml, whose own values win. A relative path counts from each migration.yaml.

window: 100ms
attest: # facts about every job that flinkmm2 cannot check, so you confirm them
  by: li # TODO: your name
  rollbackWindow: {value: 876000h}
  autoRestartOff: {value: true} # TODO: true, if no operator, YARN attempt or scheduler will restart the job
  maxDuplicates: {value: 10000} # TODO: uncomment, and set how many duplicates consumers tolerate after a worker crash
