// Defines `corral cloud-config`, which needs no cluster. The implementation is in
// commands/cloud-config/.
import type { Command } from 'commander';
import type { CheckFlags } from '../commands/cloud-config/check.js';
import type { DiffFlags } from '../commands/cloud-config/diff.js';
import type { PlanFlags } from '../commands/cloud-config/plan.js';
import type { RenderFlags } from '../commands/cloud-config/render.js';
import type { ServeFlags } from '../commands/cloud-config/serve.js';
import type { Context } from '../context/context.js';
import { addOutputOption, addVerbosityOptions, collect, choiceOption } from './options.js';

type Exit = (code: number) => void;

export function addCloudConfigCommands(program: Command, context: Context, exit: Exit): void {
  const group = program
    .command('cloud-config')
    .helpCommand(false)
    .description('validate, preview and compare cloud-configs without a cluster');
  const addSubcommand = (name: string, description: string): Command =>
    addVerbosityOptions(group.command(name).description(description));
  addSubcommand('check', 'validate cloud-configs, and report each problem with its line and column')
    .alias('validate')
    .argument('<files...>', 'cloud-config files, or "-" for stdin')
    .option('--strict', 'treat warnings as errors')
    .option('--rules <release>', 'coreos-cloudinit release to validate for: 1.9.3 or 1.14', '1.9.3')
    .option('-o, --output <format>', 'output format: table, json, yaml or sarif')
    .addHelpText(
      'after',
      '\nExits with 0 if all files are valid (warnings are allowed), and with 8 otherwise.',
    )
    .action(async (files: readonly string[], flags: CheckFlags) =>
      exit(
        await (await import('../commands/cloud-config/check.js')).runCheck(files, flags, context),
      ),
    );
  addOutputOption(
    addAddressOption(
      addSubcommand('plan', 'list the steps that a node performs for a cloud-config, in order')
        .argument('<file>', 'a cloud-config file, or "-" for stdin; w2=FILE means FILE --role w2')
        .option(
          '--role <role>',
          'also show how a cluster uses the file for this role (central, worker) or node (n1, w2)',
        )
        .option(
          '--cloud-config <role=file>',
          'with --role: the file of other nodes, as in corral up; repeatable',
          collect,
        )
        .addOption(
          choiceOption(
            '--runtime <runtime>',
            'node runtime (default: $CORRAL_RUNTIME, or process)',
            ['process', 'docker'],
          ),
        )
        .option('--show-content', 'print file contents, including secrets'),
    ),
  ).action(async (file: string, flags: PlanFlags) =>
    (await import('../commands/cloud-config/plan.js')).runPlan(file, flags, context),
  );
  addAddressOption(
    addSubcommand(
      'render',
      'print a cloud-config with addresses filled in, or write the files it creates',
    )
      .argument('<file>', 'a cloud-config file, or "-" for stdin')
      .option('--to <dir>', 'write all files under this directory, as coreos-cloudinit -root does'),
  ).action(async (file: string, flags: RenderFlags) =>
    (await import('../commands/cloud-config/render.js')).runRender(file, flags, context),
  );
  addOutputOption(
    addAddressOption(
      addSubcommand('diff', 'compare the nodes that two cloud-configs produce')
        .argument('<before>', 'a cloud-config file, or "-" for stdin')
        .argument('<after>', 'the cloud-config file to compare it with')
        .option('--show-content', 'also print secrets in changed files'),
    ).addHelpText('after', '\nExits with 0 if there are no differences, and with 1 if there are.'),
  ).action(async (before: string, after: string, flags: DiffFlags) =>
    exit(
      await (
        await import('../commands/cloud-config/diff.js')
      ).runDiff([before, after], flags, context),
    ),
  );
  addOutputOption(
    addSubcommand('serve', 'serve a web page that validates cloud-configs as you type')
      .option(
        '--port <number>',
        'port to listen on (default: 8088, or a free port if that is in use)',
      )
      .option('--open', 'open the page in a browser')
      .option(
        '--host <address>',
        'address to listen on, to allow other machines (default: 127.0.0.1)',
      )
      .option(
        '--allow-host <name>',
        'additional host name that clients may use (repeatable)',
        collect,
      ),
  ).action(async (flags: ServeFlags) =>
    (await import('../commands/cloud-config/serve.js')).runServe(flags, context, exit),
  );
}

function addAddressOption(command: Command): Command {
  return command.option('--address <ip>', 'the value of $private_ipv4 and $public_ipv4');
}
