// Defines `corral up`, `down`, `start`, `stop`, `reset`, `status`, `open`, `ls` and `gc`. The
// implementations are in commands/.
import type { Command } from 'commander';
import type { DownFlags } from '../commands/down.js';
import type { StatusFlags } from '../commands/status.js';
import type { UpFlags } from '../commands/up/up.js';
import type { CommonOptions } from '../options/output-format.js';
import type { UserFlags } from '../options/credentials.js';
import type { Context } from '../context/context.js';
import {
  addConfirmOptions,
  addStoreOptions,
  addListCommand,
  addListOutputOption,
  addClusterOptions,
  addOutputOption,
  addVerbosityOptions,
  collect,
  portOption,
  userOption,
} from './options.js';

type Exit = (code: number) => void;

export function addLifecycleCommands(program: Command, context: Context, exit: Exit): void {
  addUpCommand(program, context);
  const down = program
    .command('down')
    .description('remove a cluster, its data and everything else it created')
    .argument('[name]', 'cluster name')
    .option('--all', 'remove all clusters')
    .option('--if-exists', 'do not fail if the cluster does not exist');
  addConfirmOptions(addOutputOption(addClusterOptions(down))).action(
    async (name: string | undefined, flags: DownFlags) =>
      (await import('../commands/down.js')).runDown(name, flags, context),
  );
  const start = program
    .command('start')
    .description('start a stopped cluster with its data')
    .argument('[name]', 'cluster name')
    .option('--timeout <duration>', 'fail after this long, and stop the cluster again');
  addOutputOption(addClusterOptions(start)).action(
    async (name: string | undefined, flags: CommonOptions & { readonly timeout?: string }) =>
      (await import('../commands/up/up.js')).runStart(name, flags, context),
  );
  const stop = program
    .command('stop')
    .description('stop all processes of a cluster and keep its data')
    .argument('[name]', 'cluster name');
  addOutputOption(addClusterOptions(stop)).action(
    async (name: string | undefined, flags: CommonOptions) =>
      (await import('../commands/down.js')).runStop(name, flags, context),
  );
  const reset = program
    .command('reset')
    .description(
      'reset a cluster to its state after boot: all nodes up, no faults, no keys except those loaded with --from',
    )
    .argument('[name]', 'cluster name')
    .option(...userOption);
  addOutputOption(addClusterOptions(reset)).action(
    async (name: string | undefined, flags: UserFlags) =>
      (await import('../commands/reset.js')).runReset(name, flags, context),
  );
  const status = program
    .command('status')
    .description('show the leader, replication lag, missing nodes and active faults')
    .argument('[name]', 'cluster name')
    .option('-w, --watch', 'print the status again whenever it changes');
  addListOutputOption(addClusterOptions(status)).action(
    async (name: string | undefined, flags: StatusFlags) =>
      (await import('../commands/status.js')).runStatus(name, flags, context, exit),
  );
  const open = program
    .command('open')
    .description('open the dashboard in a browser, to watch the cluster and inject faults')
    .argument('[name]', 'cluster name');
  addClusterOptions(open).action(async (name: string | undefined, flags: CommonOptions) =>
    (await import('../commands/open.js')).runOpen(name, flags, context),
  );
  addVerbosityOptions(addListOutputOption(addListCommand(program, 'list clusters'))).action(
    async (flags: CommonOptions) => (await import('../commands/status.js')).runList(flags, context),
  );
  const gc = program
    .command('gc')
    .description('remove processes, containers and directories left by killed commands')
    .option('--dry-run', 'show what would be removed, without removing it');
  addVerbosityOptions(addOutputOption(gc)).action(
    async (flags: CommonOptions & { readonly dryRun?: boolean }) =>
      (await import('../commands/down.js')).runGc(flags, context),
  );
}

function addUpCommand(program: Command, context: Context): void {
  const up = program
    .command('up')
    .description(
      'boot a cluster (default: 3 central nodes, which are etcd members, and 2 workers, which run proxies)',
    )
    .argument('[name]', 'cluster name')
    .option(
      '--config <file>',
      'read the cluster from a file, whose keys are named after these flags; flags override it (default: ./corral.yaml, unless a cluster is named)',
    )
    .option(
      '--runtime <runtime>',
      'how nodes run: process, docker or auto (default: auto, which uses containers if Docker and the node image are available)',
    )
    .option('--central <n>', 'number of central nodes (default: 3, or as in the preset)')
    .option('--workers <n>', 'number of workers (default: 2, or as in the preset)')
    .option(
      '--cloud-config <role=file>',
      'the cloud-config for a role (central=FILE, worker=FILE) or for one node (n1=FILE, w2=FILE); repeatable',
      collect,
      [],
    )
    .option(
      '--preset <name>',
      'a cluster architecture from the CoreOS guide. laptop: one machine with a Docker daemon; dev: three ' +
        'identical machines with etcd and fleet; easy: one machine with etcd, two workers with fleet; ' +
        'production: three machines with etcd and fleet, two workers with fleet',
    )
    .option(
      '--store <store>',
      "what the central nodes run. corral: Corral's etcd; etcd: the real etcd on PATH, version 3.4 or " +
        'later (default: corral)',
    )
    .option(
      '--enable-v3',
      'add the v3 API to a cluster created by an older version of Corral; new clusters always have it',
    )
    .option(
      '--failover <mode>',
      'behavior when the leader is lost. etcd: as in etcd, requests in flight fail and the election waits ' +
        'for its timeout; quick: requests are retried, a killed leader is replaced immediately, and ' +
        'a leader with a slow disk keeps leading (default: etcd)',
    )
    .option(
      '--outside-etcd <mode>',
      'if a cloud-config points fleet, flannel, locksmith or etcdctl at an etcd outside the cluster. redirect: they ' +
        "use the cluster's own etcd; keep: they connect to the outside one (default: redirect)",
    )
    .option(...portOption)
    .option(
      '--publish <[nodes=]port>',
      "make a node's TCP port reachable on localhost: w1=8080:8000, or worker=8000 for free host ports; repeatable",
      collect,
    )
    .option(
      '--mount <[nodes=]src:dest>',
      'show a host directory or file on a role, a node or all nodes: worker=./app:/opt/app. Read-only unless it ends in :rw; repeatable',
      collect,
    )
    .option(
      '--load-image <[nodes=]image>',
      "copy an image from the host's Docker into the Docker of container nodes: worker=myapp:dev; repeatable",
      collect,
    )
    .option('--ignore-unknown', 'treat unknown keys in a cloud-config as warnings')
    .option(
      '--strict',
      'exit with 8 if any part of a cloud-config failed; the cluster keeps running',
    )
    .option('--recreate', 'first remove the existing cluster with this name, including its data')
    .option(
      '--dev',
      "boot a new cluster on the working tree's code, to try a change to the first boot",
    )
    .option('--no-pull', 'never pull a base image for the node image')
    .option('--keep-on-failure', 'keep the cluster for debugging if the boot fails')
    .option('--timeout <duration>', 'fail after this long, and undo the boot');
  addConfirmOptions(addOutputOption(addClusterOptions(addStoreOptions(up)))).action(
    async (name: string | undefined, flags: UpFlags) =>
      (await import('../commands/up/up.js')).runUp(name, flags, context),
  );
}
