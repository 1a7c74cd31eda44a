// Defines `corral export`. The implementation is in commands/export.ts.
import type { Command } from 'commander';
import type { ExportFlags } from '../commands/export.js';
import type { Context } from '../context/context.js';
import { addClusterOptions, addOutputOption, choiceOption } from './options.js';

export function addExportCommand(program: Command, context: Context): void {
  const command = program
    .command('export')
    .description('export a cluster as deployment files for other machines, or export its data')
    .argument(
      '[target]',
      'compose, swarm, kubernetes or cloud-config; omit it to export only the data',
    )
    .argument('[name]', 'cluster name')
    .addOption(
      choiceOption(
        '--store <store>',
        'what the exported members run (default: the same as in this cluster)',
        ['corral', 'etcd'],
      ),
    )
    .option(
      '--data <dir>',
      'write the data to this new directory; the exported cluster starts from it',
    )
    .option('--out <dir>', 'write the files to this directory instead of stdout');
  addOutputOption(addClusterOptions(command))
    .addHelpText(
      'after',
      `
Examples:
  corral export compose --out deploy
  corral export --store etcd --data default.etcd && etcd --data-dir default.etcd`,
    )
    .action(async (target: string | undefined, name: string | undefined, flags: ExportFlags) =>
      (await import('../commands/export.js')).runExport(target, name, flags, context),
    );
}
