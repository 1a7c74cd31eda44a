// Defines `corral dev`. The implementation is in commands/dev/.
import { componentLabels } from '@corral/kit/builtin-programs';
import type { Command } from 'commander';
import type { DevFlags } from '../commands/dev/options.js';
import type { Context } from '../context/context.js';
import { addClusterOptions, addOutputOption } from './options.js';

export function addDevCommand(
  program: Command,
  context: Context,
  exit: (code: number) => void,
): void {
  addOutputOption(
    addClusterOptions(
      program
        .command('dev')
        .description('build a component from the working tree and roll it out to the running nodes')
        .argument('[component]', componentLabels.join(', '))
        .argument('[nodes...]', 'node names or roles (default: all nodes that run the component)')
        .option('-w, --watch', 'rebuild and roll out whenever the sources change, until Ctrl-C')
        .option('--inspect', 'accept a debugger on 127.0.0.1 (for long-running programs)')
        .option('--inspect-brk', 'like --inspect, but wait for the debugger before any code runs')
        .option('--reset', 'restore the installed code: dev --reset [component] [nodes...]')
        .option(
          '--from <dir>',
          'the working tree to build from (default: the one that contains this command)',
        )
        .option('--check', 'also run the type checker, and wait for its result')
        .option('--no-check', 'with --watch: do not run the type checker in the background')
        .option('--timeout <duration>', 'timeout for the rollout; with --watch, for each rollout')
        .addHelpText(
          'after',
          `
The component is built from packages/**/src and rolled out one node at a time:
workers first, the leader last. The rollout continues only when the node is up
and has caught up, and the cluster is as healthy as before. Otherwise that node
is rolled back to its previous code. The name locksmith selects both locksmithd
and locksmithctl, and --inspect then applies to locksmithd. The name proxy
selects the workers. For a component from corral up --replace, your program is
deployed again instead.

With --inspect, attach Chrome or VS Code to the printed address. A rollout waits
while a program is paused there, whereas --reset disconnects the debugger. The
inspector stays open, also across restarts, until --reset, or a rollout of that
component to that node without --inspect.

With --inspect-brk, the program restarts and waits for a debugger, so its health
is not checked. Later restarts do not wait. Name a node to keep the quorum.

With --check or --watch, type errors are reported but do not stop the rollout.
To see which code each node runs, use corral status -o wide.

To set an option of the new code, use corral up --set NAME=VALUE. To try a change
to the first boot, use corral up --dev --recreate.`,
        ),
    ),
  ).action(async (component: string | undefined, nodes: readonly string[], flags: DevFlags) =>
    (await import('../commands/dev/dev.js')).runDev(component, nodes, flags, context, exit),
  );
}
