// The long explanation of every error ID: its meaning, its causes and its remedies.
// `corral help ID` prints these, without needing a network or a cluster.
import type { ClusterErrorCode, Remedy } from '@corral/kit';

export type ErrorId = ClusterErrorCode | 'E_BUG';

export type Explanation = {
  readonly exitCode: number;
  readonly meaning: string;
  readonly causes: readonly string[];
  readonly remedies: readonly Remedy[];
};

export const explanations: Readonly<Record<ErrorId, Explanation>> = {
  E_FAILED: {
    exitCode: 1,
    meaning: 'An operation failed, and no more specific error ID applies.',
    causes: [
      'A member exited during boot, exec could not start a program, a fault had no effect, or the cluster rejected a member.',
      'The test command of corral try fails even without a fault, or sends no request to the cluster.',
      'The message names the cause, followed by the last log lines if there is a log.',
    ],
    remedies: [
      'read the log lines below the message',
      'corral up --keep-on-failure; corral logs NODE  # debug a failed boot',
      'corral status  # show the current state of the cluster',
      'use ETCD_ENDPOINTS in your tests, or pass --port or --env to corral try, if no request reached its cluster',
    ],
  },
  E_USAGE: {
    exitCode: 2,
    meaning: 'The command line is invalid. Nothing was changed.',
    causes: [
      'A command or option is unknown.',
      'A number, duration or link is malformed.',
      'Two options conflict.',
    ],
    remedies: [
      'corral help COMMAND  # show the arguments and options of a command',
      'corral help  # list all commands',
    ],
  },
  E_UNKNOWN_CLUSTER: {
    exitCode: 3,
    meaning: 'No cluster with that name exists in the state directory.',
    causes: [
      'The name is misspelled, the cluster was removed, or it was created with a different CORRAL_HOME.',
      'You did not name a cluster. Corral then uses the first of these that applies: CORRAL_NAME, the cluster of the nearest corral.yaml or Compose file, the only cluster, the only running cluster, "default". It never selects the temporary cluster of another command by itself.',
      'You are beside or below a corral.yaml or Compose file from which no cluster was created. Corral does not fall back on the cluster of another file.',
      'The command deletes data, and the cluster belongs to another project, or was booted outside this one. Name the cluster.',
    ],
    remedies: [
      'corral ls  # list the clusters',
      'corral up NAME  # boot a cluster',
      'check that CORRAL_HOME has the same value as when you created the cluster',
    ],
  },
  E_UNKNOWN_NODE: {
    exitCode: 3,
    meaning: 'The cluster has no node with that name, and no node currently has that role.',
    causes: [
      'The node name is misspelled.',
      'A name prefix matches more than one node.',
      'You specified "leader" while the cluster has no leader.',
    ],
    remedies: [
      'corral node ls  # list the nodes',
      'corral wait --for leader  # wait until a leader is elected',
    ],
  },
  E_CLUSTER_EXISTS: {
    exitCode: 4,
    meaning: 'A cluster with that name already exists, with a different configuration.',
    causes: [
      'You ran corral up with a node count or cloud-config that differs from the existing cluster. If these options match, or you omit them, corral up keeps the cluster as it is.',
    ],
    remedies: [
      'corral node add  # or corral node rm: resize the cluster and keep its data',
      'corral node restart NODE  # apply a changed cloud-config and keep the data',
      'corral up NAME --recreate  # delete it first (preview with --dry-run)',
      'corral up OTHER-NAME  # boot a second cluster',
    ],
  },
  E_PORT_TAKEN: {
    exitCode: 5,
    meaning: 'A port that Corral needs is in use by another program, or requires root.',
    causes: [
      'You passed --port to corral up, corral run or corral try, and that port is in use on localhost. The program on it may be your own etcd. Test suites delete keys, so Corral stops instead of letting your tests connect to it.',
      "Another program listens on a node's port on all addresses (0.0.0.0 or [::]). Each node has its own address (127.C.0.D), so clusters do not conflict with each other, but such a program blocks all of them.",
      'A server listens on localhost:2379 or 4001, where your tests, or your units on process nodes, could delete its keys. Stop it, or pass --allow-host-etcd if they never connect to it.',
      'The port is below 1024, which requires root.',
      'Container nodes use ports on 127.0.0.1 that are chosen once. If another program took one while the cluster was stopped, that node cannot start.',
      'The port of the discovery service or of corral cloud-config serve is in use.',
    ],
    remedies: [
      'stop the program named in the message, if you do not need it',
      'use a different --port. With corral run and corral try, you can instead let your tests read ETCD_ENDPOINTS or a variable set with --env',
      'make the other program listen on 127.0.0.1 only, if it blocks a node',
      'use different node ports in the cloud-config (listen-client-urls, listen-peer-urls)',
    ],
  },
  E_DISK_LOW: {
    exitCode: 5,
    meaning:
      "There is not enough free disk space for clusters, or for Docker's images and containers.",
    causes: [
      'Corral checks the free space before it creates a cluster or an image. Each member reserves space for its log, because a full disk would stop it in the middle of a run.',
      'The disk filled up while a cluster or an image was being created.',
      "A cluster or a node cannot start, because a member's disk is full. The data is kept: free some space, and start it again.",
    ],
    remedies: [
      'corral ls  # show the disk usage of each cluster',
      'corral down NAME  # remove a cluster',
      'corral gc  # remove leftovers of killed commands',
      "corral image rm --all  # remove Corral's images",
      'docker system df  # show what else uses disk space',
      'CORRAL_HOME=ELSEWHERE corral up  # store process clusters on another disk',
    ],
  },
  E_FOLDER_UNFIT: {
    exitCode: 5,
    meaning: 'Corral cannot use its state directory or the temporary directory.',
    causes: [
      'The path belongs to another user, is read-only, or is not a directory. A command that was run with sudo may have created it.',
      "CORRAL_HOME/clusters has an entry with the cluster's name that Corral did not create. Corral leaves it alone.",
      "A node cannot start, because its member's disk is read-only, stalled or failing. The error names the directory.",
      'The path of CORRAL_HOME, of the installation or of an npm project contains ":", so its programs cannot be on PATH.',
      'Clusters are stored in ~/.local/state/corral, unless CORRAL_HOME or XDG_STATE_HOME is set. Temporary files go to /tmp, unless TMPDIR is set.',
    ],
    remedies: [
      'set CORRAL_HOME to a writable directory',
      'change the owner of the directory back to your user, if sudo created it',
    ],
  },
  E_NO_DOCKER: {
    exitCode: 5,
    meaning: 'Containers are required, but no Docker daemon is reachable.',
    causes: [
      'You ran corral up --runtime docker, or a command on a cluster with container nodes.',
      'The daemon stopped, or closed the connection, during a request.',
      'Like the docker command, Corral tries only DOCKER_HOST or the selected context. If neither is set, it tries /var/run/docker.sock and the rootless socket, or on macOS the sockets of Docker Desktop, Colima and OrbStack. The message shows the result of each attempt.',
    ],
    remedies: [
      'start Docker',
      'docker version  # check that the daemon responds',
      'unset DOCKER_HOST if it points to a daemon that no longer exists',
      'use another context: docker context use default',
      'corral up --runtime process  # on Linux; does not need Docker',
    ],
  },
  E_DOCKER_PERMISSION: {
    exitCode: 5,
    meaning: 'A Docker daemon is running, but your user may not access its socket.',
    causes: [
      'The socket belongs to root and a group (usually "docker"). You are not in that group, or have not logged in again since you were added.',
    ],
    remedies: [
      'sudo usermod -aG docker $USER  # then log in again',
      'install rootless Docker for your user',
      'corral up --runtime process  # on Linux; does not need Docker',
    ],
  },
  E_DOCKER_OLD: {
    exitCode: 5,
    meaning: 'The Docker daemon is too old to run systemd in a container without --privileged.',
    causes: [
      'Its API is older than 1.41 (Docker 20.10), the first version with private cgroup namespaces.',
      'DOCKER_API_VERSION is set to a version that the daemon does not support.',
    ],
    remedies: ['upgrade Docker', 'corral up --runtime process  # on Linux; does not need Docker'],
  },
  E_IMAGE_MISSING: {
    exitCode: 5,
    meaning: 'The node image, or an image to load into nodes, is not on this machine.',
    causes: [
      'You started a cluster with container nodes after its image was removed.',
      'An image that you named does not exist.',
      'corral up --runtime docker builds a missing node image automatically. It pulls the base image from a registry only if no tool on this machine can build a Debian system.',
    ],
    remedies: [
      'corral image build node  # build the image; works without a registry',
      'corral image load FILE.tar  # load an image saved on another machine',
      "corral image ls  # list Corral's images",
    ],
  },
  E_IMAGE_BUILD: {
    exitCode: 5,
    meaning: 'An image could not be built.',
    causes: [
      'No registry is reachable, and neither mmdebstrap nor debootstrap is installed, or you lack the permission to run them.',
      'No package mirror is reachable.',
      "Debian's keyring is missing or outdated, so the packages cannot be verified.",
      'Your Node needs libraries that an image lacks, and npm cannot download a standard build in its place.',
      'The message ends with the last output of the failed step.',
    ],
    remedies: [
      'sudo apt-get install mmdebstrap debian-archive-keyring  # needs no registry',
      'corral image build --verbose  # show the full build output',
      'corral image load FILE.tar  # load an image saved on another machine',
    ],
  },
  E_FAULT_UNAVAILABLE: {
    exitCode: 5,
    meaning: 'This fault cannot be injected here, so Corral refuses it instead of faking it.',
    causes: [
      'Packet loss is not available for process nodes: they share one TCP stack, which hides lost packets.',
      'Delays between container nodes require a kernel with NFQUEUE, and Perl on the node.',
      'Connection resets between container nodes require a kernel with INET_DIAG_DESTROY, which WSL2 lacks.',
      "Without --disk, disk faults and power losses are simulated inside Corral's own programs, so they are not available with --store etcd, or on nodes that an older version started. The same holds for clock faults, even with --disk.",
      'corrupt needs a running or paused container node with a --disk that has a matching file.',
      'A delay on a --disk needs the cgroup I/O controller.',
      'no-leader needs a cluster with more than one central node.',
      'On macOS, faults on the links between members are not available with --store etcd.',
    ],
    remedies: [
      'corral fault --help  # list the available faults',
      'create the cluster with --runtime docker --disk central=/var/lib/etcd2, for disk faults and power losses with --store etcd',
      'use corral fault slow with --jitter, or corral fault reset, to approximate a lossy link',
    ],
  },
  E_NODE_LACKS: {
    exitCode: 5,
    meaning: 'The node does not run the service that the command needs.',
    causes: [
      'corral ssh: there is no sshd to connect to, because the node is a process node or its port 22 is not published.',
      'corral env NODE: the node has no reachable Docker daemon. Only container nodes can have one, and a unit in their cloud-config must open port 2375.',
      'corral exec and corral shell: on macOS, the nodes of corral run and corral try are only etcd processes, unless you pass --runtime docker.',
      'corral fleetctl: no node runs fleet. The cloud-config must start fleet.service.',
    ],
    remedies: [
      'corral shell NODE  # open a shell without sshd',
      'corral up OTHER-NAME --runtime docker  # boot container nodes',
    ],
  },
  E_HOST_FILES: {
    exitCode: 5,
    meaning: "The command names a node's file or program, but it would get this machine's.",
    causes: [
      "This machine does not allow user namespaces, so corral exec and corral shell cannot show a process node's /etc, /var, /tmp and so on. The message names the setting to change.",
      'The program exists only on this machine, in a directory that the node replaces.',
    ],
    remedies: [
      "use a relative path such as var/lib/etcd2, because commands start in the node's root directory",
      "pass --host to corral exec or corral shell if you mean this machine's files",
      'corral up OTHER-NAME --runtime docker  # boot container nodes',
    ],
  },
  E_UNSUPPORTED_SYSTEM: {
    exitCode: 5,
    meaning: 'Corral or its nodes cannot run on this system.',
    causes: [
      'All commands and the test library require Node 26 or later.',
      'Process nodes require Linux or WSL2, for /proc, abstract sockets, and loopback addresses that work without setup.',
      'On macOS, corral run and corral try need --runtime docker for worker nodes, and for more than 7 central nodes.',
      'Container nodes require a Docker daemon on this machine, because their ports are published on its loopback address. The daemon must support cgroups, because the nodes run systemd.',
      "corral up --store etcd requires user namespaces, and a real etcd 3.4 or later on PATH. Corral's own etcd does not count.",
    ],
    remedies: [
      'use container nodes on macOS: --runtime docker',
      'use Linux, WSL2 or the dev container',
      'run Corral in a Linux virtual machine, or on the machine that runs the Docker daemon',
      'sudo apt-get install etcd-server  # if --store etcd finds no etcd',
      'install it with Homebrew on macOS: brew install etcd',
    ],
  },
  E_INSTALLATION: {
    exitCode: 5,
    meaning:
      'Programs that the nodes run are missing from this installation of Corral, or are older than its sources. Nothing was started.',
    causes: [
      'The installation was interrupted or only partly copied.',
      'The sources have not been built.',
      'In a working tree, corral check refuses to test a build that is older than the sources.',
    ],
    remedies: [
      'npm ci  # in the directory named in the message',
      'npm run package  # if only the build is missing or outdated',
    ],
  },
  E_TIMEOUT: {
    exitCode: 6,
    meaning: 'An operation timed out.',
    causes: [
      'Booting a cluster, adding a node, or corral wait took longer than --timeout or the default timeout.',
      'The message describes the state of the cluster at that time. Any log lines below it come from the slow node.',
      'The cluster daemon is suspended or stuck. The message then names its process.',
    ],
    remedies: [
      'read the log lines below the message',
      'increase the timeout: --timeout 2m',
      'corral status  # show lagging members and active faults',
    ],
  },
  E_INCOMPLETE: {
    exitCode: 6,
    meaning: 'corral try may not have searched all test commands of a wrapper such as make.',
    causes: [
      'A step of the wrapper failed after a test command. The log lines below the message are its last output.',
      'No test of one test command passed without a fault, so the wrapper may have skipped the others.',
    ],
    remedies: ['fix the step that failed', 'pass each test command to corral try separately'],
  },
  E_NO_QUORUM: {
    exitCode: 7,
    meaning:
      'No majority of the central nodes can communicate, so writes and membership changes are impossible.',
    causes: [
      'Too many nodes are killed, paused, stopped or partitioned. The message lists each missing node and the reason.',
      'Too many members are damaged. After corral start, their nodes stay up so that you can repair them.',
    ],
    remedies: [
      'run the command that the message shows for each missing node',
      'corral fault heal --all  # heal all faults',
      'reads from the v2 API still work without a quorum (etcdctl get, without --quorum)',
    ],
  },
  E_CLOUD_CONFIG: {
    exitCode: 8,
    meaning: 'A cloud-config is invalid, or (with corral up --strict) parts of it failed.',
    causes: [
      'The file cannot be read, is not valid YAML, or contains a key that coreos-cloudinit does not know. The message shows the file, line and column. Nothing was created.',
      'With corral up --strict, parts of a cloud-config failed on a node. The cluster keeps running.',
    ],
    remedies: [
      'correct the line shown in the message',
      '--ignore-unknown turns unknown keys into warnings',
      'corral cloud-config check FILE  # list all problems at once',
    ],
  },
  E_CONFIG: {
    exitCode: 8,
    meaning: 'The cluster configuration is invalid.',
    causes: [
      'The cluster name is invalid. Use at most 39 lowercase letters, digits, dashes and underscores, starting with a letter or digit.',
      'A node count is out of range.',
      'An address does not belong to this machine.',
      'Two nodes have the same hostname.',
      'The data passed to --from is damaged, is in use, or is not etcd data.',
    ],
    remedies: ['correct the value named in the message; nothing was created'],
  },
  E_KEEPER_GONE: {
    exitCode: 1,
    meaning:
      'The cluster daemon is not running, so the nodes are down. Their data is still on disk.',
    causes: [
      'The daemon was killed, possibly by the kernel because memory ran out.',
      'The machine was restarted.',
      'Another command stopped the cluster, before this one or while it was running.',
    ],
    remedies: [
      'corral start  # restart the cluster with its data',
      'corral down  # remove the cluster',
    ],
  },
  E_PROGRAM_UNFIT: {
    exitCode: 126,
    meaning: 'A program exists but cannot be executed.',
    causes: [
      'You passed corral exec a file that is not executable, a directory, or a binary for another platform. Shells use the same exit code for this.',
    ],
    remedies: [
      'corral exec NODE -- ls -l FILE  # show its permissions',
      'corral exec NODE -- chmod +x FILE',
    ],
  },
  E_PROGRAM_MISSING: {
    exitCode: 127,
    meaning: 'A program was not found.',
    causes: [
      'You passed corral exec a program that the node does not have.',
      'corral ssh needs ssh, and corral cp needs tar, on this machine.',
      'Shells use the same exit code for this. If the program runs and exits with 127 itself, Corral does not print this error.',
    ],
    remedies: [
      'corral exec NODE -- env  # show PATH; also check the spelling',
      'sudo apt-get install openssh-client  # or tar, if this machine lacks it',
    ],
  },
  E_DEV_BUILD: {
    exitCode: 1,
    meaning: 'A component could not be built from the working tree. No node was changed.',
    causes: [
      'corral dev found a syntax error, or an import of a file or name that does not exist.',
      'A dependency cannot be bundled, for example because it has a native addon.',
      'Type errors do not cause this error: they are reported, and the code is deployed anyway.',
    ],
    remedies: [
      'correct the code at the file, line and column shown in the message',
      'replace the dependency that the message names',
      'dev --watch rebuilds automatically after the next change',
    ],
  },
  E_DEV_WORSE: {
    exitCode: 1,
    meaning:
      'New code or a new setting degraded a node or the cluster, so that node was rolled back.',
    causes: [
      'During corral dev or corral up --set, a node did not start with the change or did not catch up within 10 s, or the cluster now tolerates fewer node failures than before.',
      'Nodes that were already updated keep the change. The remaining nodes were not changed.',
      'An unrelated failure at the same moment has the same effect.',
    ],
    remedies: [
      'read the log lines below the message: they come from the new code',
      'corral status -o wide  # show which code each node runs',
      'corral dev --reset  # restore the installed code on all nodes',
    ],
  },
  E_UPGRADE_WORSE: {
    exitCode: 1,
    meaning: 'The new system degraded a node or the cluster, so that node was rolled back.',
    causes: [
      'During corral upgrade, a node did not boot from the new system, did not catch up within 10 s or lost a unit that was running, or the cluster now tolerates fewer node failures than before.',
      'Nodes that were already upgraded keep the new system. The remaining nodes were not changed.',
    ],
    remedies: [
      'read the log lines below the message: they come from the new system',
      'corral status -o wide  # show which code each node runs',
    ],
  },
  E_DEV_TREE: {
    exitCode: 5,
    meaning: "Nothing can be built, because Corral's sources or the bundler are missing.",
    causes: [
      'You ran corral dev in an installation without the sources in packages/.',
      'The directory passed to --from is not a clone of Corral.',
      'The clone was installed with npm ci --omit=dev, which omits rolldown.',
    ],
    remedies: [
      'run the command in a clone of Corral, after npm ci',
      'corral dev COMPONENT --from DIR  # use a different clone',
    ],
  },
  E_DIVERGED: {
    exitCode: 9,
    meaning:
      'Members that applied the same writes contain different keys. This is the most serious failure of a store.',
    causes: [
      'After corral check run, or in a test that waits for convergence, the central nodes returned different keys at the same index for longer than they could need to converge.',
      'Editing the data directory of a node by hand has the same effect.',
    ],
    remedies: [
      'keep the cluster for investigation',
      'corral logs  # also see the directories listed by corral node inspect',
      'run the command that the check printed for reproducing the run, to see whether the problem recurs',
      'report the problem, and attach the directory that the check wrote',
    ],
  },
  E_FAULT_LATE: {
    exitCode: 11,
    meaning:
      'The command passed to corral run succeeded, but exited before any planned fault was injected.',
    causes: [
      "The fault was scheduled too late: for example --fault 'kill leader @2s', with tests that take less than 2 s. If you omit the time, corral run first measures the tests, and then injects the fault while they run.",
      'With --repeat, this happened in as many runs as you requested.',
      'If only some of several faults were too late, Corral prints a note and exits with 0.',
    ],
    remedies: [
      "corral run --fault 'kill leader' -- COMMAND  # let Corral choose the time",
      'set an earlier time for the fault',
    ],
  },
  E_BUG: {
    exitCode: 10,
    meaning: 'Internal error: Corral reached an unexpected state.',
    causes: ['This is a bug in Corral, not a mistake of yours.'],
    remedies: [
      'run the command again with -v to print the stack trace',
      'corral version  # include this and the stack trace in your bug report',
      'corral down; corral gc  # remove the cluster and its leftovers',
    ],
  },
};
