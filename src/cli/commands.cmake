# The command table. Help, man pages, completion, the programs and their installation follow from it (CMakeLists.txt).
#
#   conclave_command(NAME MODULE PLACE "summary" [IF <option>] [PACKAGE <Debian package>])
#
# MODULE defines `void conclave::cli::declare_NAME(CommandLine*)`. PLACE is one of:
#
#   FIRST    in `conclave`, and in the small build of it that `./dev run` makes
#   MAIN     in `conclave`
#   PROGRAM  in the program conclave-NAME, or in `conclave` with CONCLAVE_ONE_PROGRAM
#   APART    always in conclave-NAME, because it needs large libraries
#
# A NAME of two words adds a subcommand to the row above it.

set(group "Run a cell")
conclave_command(dev admin/dev FIRST "run a whole cell on this machine")
conclave_command(server cli/server FIRST "run one replica")
conclave_command(pod services/pod PROGRAM "run and probe a replica in a container or a Kubernetes pod")

set(group "Operate a cell")
conclave_command(status admin/status FIRST "show the master and the state of each replica")
conclave_command(doctor admin/doctor FIRST "check a running cell, and name the fix for each problem")
conclave_command(why admin/why FIRST "explain elections, repairs, ended sessions and lost locks")
conclave_command(member admin/member FIRST "list and change the members, or transfer the mastership")
conclave_command(repair admin/maintenance MAIN "control automatic repair, and mark spares")
conclave_command(upgrade admin/maintenance MAIN "finalize an upgrade")
conclave_command(user admin/user MAIN "manage the users of the lock service and their passwords")
conclave_command(cells admin/cells PROGRAM "operate several cells on the same machines")

set(group "Read and write data")
conclave_command(shell admin/shell FIRST "show and change the tree over ZooKeeper's protocol")
conclave_command(export admin/subtree MAIN "write a subtree as text, one line of JSON per node")
conclave_command(import admin/subtree MAIN "change a subtree to match an exported file")

set(group "Use the lock service")
conclave_command(ls admin/chubby FIRST "list a directory")
conclave_command(cat admin/chubby FIRST "print the contents of a file")
conclave_command(put admin/chubby FIRST "write a whole file, or create a file or directory")
conclave_command(rm admin/chubby FIRST "remove a node")
conclave_command(stat admin/chubby FIRST "show the generations, checksum and permissions of a node")
conclave_command(acl admin/chubby FIRST "show or set the permissions of a node")
conclave_command(lock admin/chubby FIRST "hold locks while a command runs: NAME... -- COMMAND...")
conclave_command(elect admin/chubby FIRST "be the primary while a command runs, or show the primary")
conclave_command(sequencer admin/chubby FIRST "check a fencing token")
conclave_command(evict admin/chubby FIRST "take a lock away from its holder")
conclave_command(events admin/chubby FIRST "print the events of a node until interrupted")
conclave_command(locks admin/chubby FIRST "list locks, their holders, waiting sessions and deadlocks")
conclave_command(sessions admin/chubby FIRST "list lock service sessions and their resources")

set(group "Back up, recover and migrate")
conclave_command(backup admin/backup FIRST "save the state of a cell, or restore it as a new cell")
conclave_command(recover admin/backup FIRST "make a new cell from one replica when the others are lost")
conclave_command(site admin/site PROGRAM "continue at one of two sites when the other is lost")
conclave_command(journal admin/inspect MAIN "inspect a journal without changing it")
conclave_command(snapshot admin/inspect MAIN "inspect a snapshot without changing it")
conclave_command(migrate admin/migrate MAIN "move from Apache ZooKeeper to Conclave, or back")
conclave_command("migrate join" services/ensemble MAIN "run one server of a working ensemble of Apache ZooKeeper")

set(group "Run services beside a cell")
conclave_command(etcd admin/etcd PROGRAM "run in place of etcd, or import its data and configuration")
conclave_command("etcd server" services/etcd PROGRAM "run a replica with the flags and the data directory of etcd")
conclave_command("etcd rollback" services/etcd PROGRAM "stop such a cell, and write its keys back for etcd")
conclave_command("etcd snapshot" services/etcd PROGRAM "make a snapshot for etcd from a stopped member or a backup")
conclave_command("etcd convert" admin/etcd/convert PROGRAM "convert the configuration of an etcd member for a replica")
conclave_command("etcd grpc" services/relay PROGRAM "relay the etcd v3 API of one replica, with separate TLS settings")
conclave_command(gateway services/gateway APART "serve the lock service over gRPC" IF HAS_GATEWAY)
conclave_command(proxy services/proxy PROGRAM "connect many lock clients to the master, with a cache")
conclave_command(mirror services/mirror PROGRAM "keep a copy of a subtree of another cell in this one")
conclave_command(dns services/dns MAIN "answer DNS queries from files of the cell or from the registry")
conclave_command(agent services/agent MAIN "register this machine and its services, and run health checks")
conclave_command(registry services/agent MAIN "show which machines are up and which services are healthy")

set(group "Coordinate applications")
conclave_command(group admin/group MAIN "list, show and reset process groups")
conclave_command(flow admin/flow PROGRAM "inspect the checkpoints and inputs of a flow")
conclave_command(txn services/txn APART "list and recover transactions over several databases" IF HAS_DATABASES PACKAGE conclave-txn)
conclave_command(swarm services/swarm APART "distribute large files to many machines by BitTorrent" IF HAS_SWARM PACKAGE conclave-swarm)
conclave_command(rollout admin/rollout PROGRAM "roll out a version in stages, and roll back if it fails")

set(group "Test and learn")
conclave_command(bench measure/command PROGRAM "measure a server of ZooKeeper's protocol, or compare the engines")
conclave_command(sim sim/campaign PROGRAM "simulate cells and their clients under faults, from a seed")
conclave_command(explore sim/explore/runner PROGRAM "try every order of events in a small cell")
conclave_command(scenario sim/scenario/runner PROGRAM "run the scripts of tests/scenarios and compare their output")
conclave_command(lab sim/lab PROGRAM "watch simulated runs in the browser, and inject faults")

set(group "Set up your shell")
conclave_command(completion cli/manual FIRST "print the completion script for bash, zsh or fish")
