// Every error id at length: what it means, when it comes, what to do. The one table behind
// `corral help ID`; it needs no network and no cluster.
import type { ClusterErrorCode, Remedy } from '@corral/kit';

export type ErrorId = ClusterErrorCode | 'E_BUG';

export type Explanation = {
  readonly exitCode: number;
  readonly means: string;
  readonly when: string;
  readonly todo: readonly Remedy[];
};

export const explanations: Readonly<Record<ErrorId, Explanation>> = {
  E_FAILED: {
    exitCode: 1,
    means: 'Something was tried and did not work, and no other id fits.',
    when: 'A store that ends while it boots, a program that exec cannot start, a fault that had no effect, a member that the cluster refused, a command of corral try that fails by itself or sends the store no request. The message says which, and ends with the last lines of the log where there is one.',
    todo: [
      'read the log lines below the message',
      'corral up --keep-on-failure; corral logs NODE  # shows a boot that failed',
      'corral status  # shows what is there now',
      'use ETCD_ENDPOINTS in your tests, or give corral try --port or --env, where no request reached its cluster',
    ],
  },
  E_USAGE: {
    exitCode: 2,
    means: 'The command line cannot be understood; nothing was done.',
    when: 'An unknown command or option, a number, duration or link in a form that is none, options that contradict each other.',
    todo: [
      'corral help COMMAND  # shows what a command takes',
      'corral help  # lists all commands',
    ],
  },
  E_UNKNOWN_CLUSTER: {
    exitCode: 3,
    means: 'No cluster of that name exists in the state folder.',
    when: 'A misspelt name, a cluster that was removed, or another CORRAL_HOME. Without a name the cluster is CORRAL_NAME, else the only one there is, else the only one that runs, else "default".',
    todo: ['corral ls  # lists the clusters', 'corral up NAME  # boots one', 'compare CORRAL_HOME'],
  },
  E_UNKNOWN_NODE: {
    exitCode: 3,
    means: 'The cluster has no node of that name, and no node has that role now.',
    when: 'A misspelt node; an ambiguous beginning of a name; "leader" while nobody leads.',
    todo: [
      'corral node ls  # lists the nodes',
      'corral wait --for leader  # if a leader was meant',
    ],
  },
  E_CLUSTER_EXISTS: {
    exitCode: 4,
    means: 'A cluster of that name is there and differs from the one that was asked for.',
    when: 'up with another number of nodes or another cloud-config than the cluster has. The same ones change nothing, and up without them takes the cluster as it is.',
    todo: [
      'corral node add  # or corral node rm: another number of nodes, with the data',
      'corral node restart NODE  # reads a changed cloud-config, and keeps the data',
      'corral up NAME --recreate  # removes it first; --dry-run tells what',
      'corral up OTHER-NAME  # boots a second one beside it',
    ],
  },
  E_PORT_TAKEN: {
    exitCode: 5,
    means: 'A port that a node needs is held by another program.',
    when: 'Each node listens on an address of its own (127.C.0.D), so clusters do not meet. A program that listens on that port on all addresses (0.0.0.0 or [::]) blocks them all the same. Ports below 1024 need root. Containers have ports of 127.0.0.1, chosen once: one that somebody took while the cluster was stopped keeps its node from starting.',
    todo: [
      'stop the program that the message names, if you do not need it',
      'make it listen on 127.0.0.1 only',
      'use another port in the cloud-config (listen-client-urls, listen-peer-urls)',
    ],
  },
  E_DISK_LOW: {
    exitCode: 5,
    means:
      'Too little space is free where clusters live, or where Docker keeps images and containers.',
    when: 'Before a cluster or an image is made, and when the disk fills up meanwhile. Each store keeps space in reserve for its log; a full disk in the middle of a run would stop it.',
    todo: [
      'corral ls  # shows what each cluster holds',
      'corral down NAME  # removes one',
      'corral gc  # removes what killed commands left',
      'corral image rm --all  # removes images',
      'docker system df  # shows what else takes the space',
      'CORRAL_HOME=ELSEWHERE corral up  # puts process clusters elsewhere',
    ],
  },
  E_FOLDER_UNFIT: {
    exitCode: 5,
    means: 'A folder that Corral works in cannot be used.',
    when: 'Clusters live in ~/.local/state/corral, or where CORRAL_HOME or XDG_STATE_HOME says; temporary files are in /tmp, or where TMPDIR says. One belongs to somebody else, is read-only, or is no folder. A command with sudo may have made it.',
    todo: [
      'set CORRAL_HOME to a folder that you can write to',
      'make the folder yours again, if a command with sudo made it',
    ],
  },
  E_NO_DOCKER: {
    exitCode: 5,
    means: 'Containers were asked for and no Docker engine answers.',
    when: 'up --runtime docker, and commands on a cluster of containers. As docker itself, Corral tries DOCKER_HOST or the chosen context alone. Where there is neither, it tries /var/run/docker.sock and the rootless socket. The message says what each of them answered.',
    todo: [
      'start Docker',
      'docker version  # shows whether it answers',
      'unset DOCKER_HOST if it names an engine that is gone',
      'use another context: docker context use default',
      'corral up --runtime process  # needs no engine',
    ],
  },
  E_DOCKER_PERMISSION: {
    exitCode: 5,
    means: 'A Docker engine is there, but this user may not use its socket.',
    when: 'The socket belongs to root and a group (usually "docker") that the user is not in, or is not in since the last login.',
    todo: [
      'sudo usermod -aG docker $USER  # then log in again',
      'install a rootless Docker for this user',
      'corral up --runtime process  # needs no engine',
    ],
  },
  E_DOCKER_OLD: {
    exitCode: 5,
    means: 'The Docker engine is too old to run systemd in a container without --privileged.',
    when: 'Its API is older than 1.41 (engine 20.10), the first with private cgroup namespaces, or DOCKER_API_VERSION names one that the engine does not speak.',
    todo: ['upgrade the engine', 'corral up --runtime process  # needs no engine'],
  },
  E_IMAGE_MISSING: {
    exitCode: 5,
    means: 'The image of the nodes is not on this machine.',
    when: 'A cluster of containers is started and its image was removed, or an image that was named does not exist. up --runtime docker builds a missing node image by itself, and asks a registry for its base only where nothing on this machine makes a Debian.',
    todo: [
      'corral image build node  # makes it, also without a registry',
      'corral image load FILE.tar  # takes one from another machine',
      'corral image ls  # shows what is there',
    ],
  },
  E_IMAGE_BUILD: {
    exitCode: 5,
    means: 'An image could not be built.',
    when: 'No registry and no mmdebstrap or debootstrap, no right to run them, no package mirror, a node binary that needs more libraries than the image has. The message ends with the last lines of the step that failed.',
    todo: [
      'sudo apt-get install mmdebstrap  # where there is no registry',
      'corral image build --verbose  # shows each line',
      'corral image load FILE.tar  # takes an image from another machine',
    ],
  },
  E_FAULT_UNAVAILABLE: {
    exitCode: 5,
    means: 'The runtime cannot imitate this fault, and does not pretend to.',
    when: 'Plain processes share one TCP stack, which hides lost packets. Between containers, delays need a kernel with netem.',
    todo: [
      'corral fault --help  # lists what can be done',
      'for a lossy link, slow with --jitter, or reset, come near',
    ],
  },
  E_NODE_LACKS: {
    exitCode: 5,
    means: 'The node does not have what was asked for.',
    when: 'ssh to a node that is plain processes, or whose port 22 is not published: there is no sshd to reach. env NODE for a node without a Docker engine that can be reached: only nodes in containers can have one, when a unit of their cloud-config opens port 2375. fleetctl where no node runs fleet: cloud-configs start fleet.service.',
    todo: [
      'corral shell NODE  # needs no sshd',
      'corral up OTHER-NAME --runtime docker  # boots nodes that have one',
    ],
  },
  E_UNSUPPORTED_SYSTEM: {
    exitCode: 5,
    means: 'Corral or its nodes cannot run on this system.',
    when: 'Each command and the library need Node 20.19 or later. Plain processes need Linux (WSL2 is Linux): loopback addresses without set-up, /proc, abstract sockets. Containers need an engine on this machine, since their ports are on its loopback address, and one that has control groups, since they run systemd. up --store etcd needs an etcd 3.4 or later on PATH that is none of ours, and name spaces for users.',
    todo: [
      'use Linux or WSL2',
      'run Corral in a Linux virtual machine, or where the engine is',
      'sudo apt-get install etcd-server  # where up --store etcd finds none',
    ],
  },
  E_INSTALLATION: {
    exitCode: 5,
    means:
      'Programs that nodes are made of are missing in this installation of Corral, or older than its sources.',
    when: 'An installation that was interrupted or copied in part, or sources that were not built. A check judges no older code than the sources of a working tree. Nothing was started.',
    todo: [
      'npm ci  # in the folder that the message names',
      'npm run package  # where only the build is missing, or old',
    ],
  },
  E_TIMEOUT: {
    exitCode: 6,
    means: 'Something did not come about in the time that was given.',
    when: 'A boot, a new node, or the condition of wait took longer than its limit or than --timeout. The message says how things stand; the log lines are those of the slow node.',
    todo: [
      'read the log lines below the message',
      'give more time: --timeout 2m',
      'corral status  # shows who lags and which faults are in force',
    ],
  },
  E_NO_QUORUM: {
    exitCode: 7,
    means:
      'Fewer than a majority of the central nodes can talk to each other: nothing can be written and no member can come or go.',
    when: 'Too many nodes are killed, paused, stopped or cut off. The message names each missing node and why it is missing.',
    todo: [
      'give the command that the message names for each node',
      'corral fault heal --all  # undoes every fault',
      'reads still work without a quorum (etcdctl get, without --quorum)',
    ],
  },
  E_CLOUD_CONFIG: {
    exitCode: 8,
    means:
      'A cloud-config cannot be used, and nothing was created; or, with up --strict, parts of it failed in a cluster that runs.',
    when: 'It cannot be read, is no YAML, or holds a key that coreos-cloudinit does not know. The message gives file, line and column.',
    todo: [
      'correct the line that is shown',
      '--ignore-unknown turns unknown keys into warnings',
      'corral cloud-config check FILE  # shows all mistakes at once',
    ],
  },
  E_CONFIG: {
    exitCode: 8,
    means: 'The cluster that was asked for cannot be built as described.',
    when: 'A name that is none (small letters, digits and dashes), a number of nodes out of range, an address that this machine does not have, the same host name twice, data (--from) that are damaged, in use or none.',
    todo: ['correct what the message names; nothing was created'],
  },
  E_KEEPER_GONE: {
    exitCode: 1,
    means: 'The background process of the cluster is not running, so its nodes are down.',
    when: 'It was killed (also by the kernel, for want of memory), the machine was restarted, or the cluster was stopped by someone else in the meantime. Its data are on disk.',
    todo: [
      'corral start  # brings the same cluster back with its data',
      'corral down  # removes it',
    ],
  },
  E_PROGRAM_UNFIT: {
    exitCode: 126,
    means: 'A program is there, but cannot be run.',
    when: 'exec of a file that is not executable, of a folder, or of a program for another machine. The exit code is the one that shells use for it.',
    todo: ['corral exec NODE -- ls -l FILE  # shows its mode', 'corral exec NODE -- chmod +x FILE'],
  },
  E_PROGRAM_MISSING: {
    exitCode: 127,
    means: 'A program that was to be run is not there.',
    when: 'exec of a program that the node does not have; ssh and cp where this machine has no ssh or no tar. The exit code is the one that shells use for it. A program of that name that ends with 127 by itself brings no such message.',
    todo: [
      'corral exec NODE -- env  # shows PATH; the name may be mistyped',
      'sudo apt-get install openssh-client  # or tar, where this machine lacks it',
    ],
  },
  E_DEV_BUILD: {
    exitCode: 1,
    means: 'A component cannot be built from the working tree; no node was touched.',
    when: 'corral dev meets code that cannot be parsed, a file or a name that is imported and not there. Errors of types are no such errors: they are told, and the code runs.',
    todo: [
      'correct the place that the message names: file, line and column',
      'dev --watch goes on by itself at the next change',
    ],
  },
  E_DEV_WORSE: {
    exitCode: 1,
    means:
      'New code made a node, or the cluster with it, worse than it was, so that node got back the code it had.',
    when: 'With corral dev, when a node does not come up with the new code, does not catch up within 10 s, or the cluster can lose fewer nodes than before. The nodes after it were not touched; those before it keep the new code. Something else that breaks at the same moment looks the same.',
    todo: [
      'read the log lines below the message: they are of the new code',
      'corral status -o wide  # shows which node runs which code',
      'corral dev --reset  # takes the new code away everywhere',
    ],
  },
  E_UPGRADE_WORSE: {
    exitCode: 1,
    means:
      'Another system made a node, or the cluster with it, worse than it was, so that node got back the system it had.',
    when: 'With corral upgrade, when a node does not boot from the new system, does not catch up within 10 s, loses a unit that ran, or the cluster can lose fewer nodes than before. The nodes after it were not touched; those before it keep the new system.',
    todo: [
      'read the log lines below the message: they are of the new system',
      'corral status -o wide  # shows which node runs which code',
    ],
  },
  E_DEV_TREE: {
    exitCode: 5,
    means: 'Nothing can be built here: the sources, or the program that builds, are not there.',
    when: 'corral dev in an installation without packages/*/src, --from with a folder that is no clone, or npm ci --omit=dev, which leaves rolldown out.',
    todo: [
      'work in a clone, after npm ci',
      'corral dev COMPONENT --from DIR  # names another clone',
    ],
  },
  E_DIVERGED: {
    exitCode: 9,
    means:
      'Members that have applied the same writes hold different keys: the worst that a store can do.',
    when: 'After corral check run, or a test that waits for convergence, when the central nodes answer with different keys at the same index, for longer than they could need. Somebody who wrote to the data folder of a node by hand has the same effect.',
    todo: [
      'keep the cluster',
      'corral logs  # with the folders that node inspect names, tells more',
      'the command that the check printed behind "repeat" shows whether it comes again',
      'report it, with the folder that the check wrote',
    ],
  },
  E_FAULT_LATE: {
    exitCode: 11,
    means:
      'The command of corral run passed, but had ended before any planned fault came; with --repeat, in as many runs as were asked for.',
    when: "With --fault 'kill leader @2s', and tests that take less than 2 s. Without a time, corral run measures the tests first, and the fault comes while they run. Where only some of several faults came too late, a line says so, and the exit code is 0.",
    todo: [
      "corral run --fault 'kill leader' -- COMMAND  # comes while it runs",
      'give the fault an earlier time',
    ],
  },
  E_BUG: {
    exitCode: 10,
    means: 'Corral met a state that its authors did not think of.',
    when: 'Never, if all is well. It is not your mistake.',
    todo: [
      'give the command again with -v: it prints where it happened',
      'corral version  # belongs into a report, beside that output',
      'corral down; corral gc  # remove the cluster, and what is left of it',
    ],
  },
};
