// Defines `corral node`. The implementation is in commands/node.ts and commands/load-image.ts.
import type { Command } from 'commander';
import type { AddFlags, RemoveFlags } from '../commands/node.js';
import type { CommonOptions } from '../options/output-format.js';
import type { Context } from '../context/context.js';
import {
  addConfirmOptions,
  addListCommand,
  addListOutputOption,
  addClusterOptions,
  addOutputOption,
  collect,
  nodeHelp,
  userOption,
  choiceOption,
} from './options.js';

const load = () => import('../commands/node.js');

export function addNodeCommands(program: Command, context: Context): void {
  const node = program.command('node').description('add, remove, start and stop nodes');
  addListOutputOption(
    addClusterOptions(addListCommand(node, 'list the nodes of a cluster')).argument(
      '[name]',
      'cluster name',
    ),
  ).action(async (name: string | undefined, flags: CommonOptions) =>
    (await load()).runNodeList(name, flags, context),
  );
  addOutputOption(
    addClusterOptions(
      node
        .command('inspect')
        .description('show the details of a node')
        .argument('<node>', nodeHelp),
    ),
  ).action(async (target: string, flags: CommonOptions) =>
    (await load()).runInspect(target, flags, context),
  );
  addOutputOption(
    addClusterOptions(
      node
        .command('add')
        .description('add a worker, or add a central node as a new etcd member')
        .addOption(
          choiceOption('--role <role>', "the node's role", ['worker', 'central']).default('worker'),
        )
        .option(
          '--cloud-config <file>',
          'a cloud-config for this node (default: that of its role)',
          collect,
        )
        .option('--ignore-unknown', 'treat unknown keys in that file as warnings')
        .option('--timeout <duration>', 'fail after this long, and remove the new node')
        .option(...userOption),
    ),
  ).action(async (flags: AddFlags) => (await load()).runAdd(flags, context));
  addConfirmOptions(
    addOutputOption(
      addClusterOptions(
        node
          .command('rm')
          .alias('remove')
          .description('remove a node; a central node is also removed from the member list')
          .argument('<node>', nodeHelp)
          .option(...userOption),
      ),
    ),
  ).action(async (target: string, flags: RemoveFlags) =>
    (await load()).runRemove(target, flags, context),
  );
  addOutputOption(
    addClusterOptions(
      node
        .command('load-image')
        .description("copy images from this machine's Docker into the running nodes that lack them")
        .argument('<images...>', 'each as [ROLE|NODE=]IMAGE, by default for all nodes'),
    ),
  ).action(async (images: readonly string[], flags: CommonOptions) =>
    (await import('../commands/load-image.js')).runLoadImage(images, flags, context),
  );
  for (const action of ['start', 'stop', 'restart', 'reboot', 'kill'] as const) {
    addOutputOption(
      addClusterOptions(
        node.command(action).description(`${action} a node`).argument('<node>', nodeHelp),
      ),
    ).action(async (target: string, flags: CommonOptions) =>
      (await load()).runNodeAction(action, target, flags, context),
    );
  }
}
