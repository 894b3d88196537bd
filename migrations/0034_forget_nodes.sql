-- Each start of an ephemeral node has a new id, so the rows of former ones are deleted.
grant delete on nodes, node_check_ins, node_reports to tessera_app;
