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
  addSpecOptions,
  addListCommand,
  addListOutputOption,
  addClusterOptions,
  addOutputOption,
  addPromptOptions,
  addVerbosityOptions,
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
  addPromptOptions(addOutputOption(addClusterOptions(reset))).action(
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
    .description(
      'remove processes, containers and directories left by killed commands, and stale image layers',
    )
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
    );
  addSpecOptions('up', up)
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
  addConfirmOptions(addOutputOption(addClusterOptions(up))).action(
    async (name: string | undefined, flags: UpFlags) =>
      (await import('../commands/up/up.js')).runUp(name, flags, context),
  );
}
