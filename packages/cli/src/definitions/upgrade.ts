// Defines `corral upgrade`. The implementation is in commands/upgrade.ts.
import type { Command } from 'commander';
import type { UpgradeFlags } from '../commands/upgrade.js';
import type { Context } from '../context/context.js';
import { addClusterOptions, addOutputOption } from './options.js';

export function addUpgradeCommand(program: Command, context: Context): void {
  addOutputOption(
    addClusterOptions(
      program
        .command('upgrade')
        .description('upgrade the node image or binaries with a rolling reboot')
        .option(
          '--to <image>',
          'the new image for container nodes (default: the image of this installation)',
        )
        .option(
          '--from <dir>',
          'run the programs of this working tree instead of the installed ones',
        )
        .option(
          '--plan',
          'show the plan, or the progress of a running upgrade, without changing anything',
        )
        .option('--no-pull', 'never pull a base image when building the image')
        .option(
          '--timeout <duration>',
          'fail after this long; the node in progress is finished first',
        )
        .addHelpText(
          'after',
          `
Workers reboot first, the leader last. Each node waits until the cluster can
tolerate its absence, and acquires locksmith's reboot lock. A node keeps the new
system if it is as healthy as before. Otherwise it is rolled back, and the
upgrade stops.`,
        ),
    ),
  ).action(async (flags: UpgradeFlags) =>
    (await import('../commands/upgrade.js')).runUpgrade(flags, context),
  );
}
