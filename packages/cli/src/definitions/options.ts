// Defines the options that several commands share. `corral --help` loads every file in this directory, so
// these files must not import the implementation of a command. From the cluster package, they may import only
// the table of options.
import { Option } from 'commander';
import type { Command } from 'commander';
import { optionList } from '@corral/cluster/options';
import type { BootCommandName } from '@corral/cluster/options';
import { listFormats, resultFormats } from '../options/output-format.js';

export const nodeHelp = 'a node name (n1, w2) or a role (leader, follower, worker, any)';

export function addClusterOptions(command: Command): Command {
  return addVerbosityOptions(addNameOption(command));
}

export function addNameOption(command: Command): Command {
  return command.option('-n, --name <name>', 'cluster name');
}

export function addVerbosityOptions(command: Command): Command {
  return command
    .option('-q, --quiet', 'print only the result, without progress or hints')
    .option('-v, --verbose', 'print more details');
}

export function addOutputOption(command: Command): Command {
  return command.addOption(choiceOption('-o, --output <format>', 'output format', resultFormats));
}

export function addListCommand(group: Command, description: string): Command {
  return group.command('ls').alias('list').description(description);
}

export function addListOutputOption(command: Command): Command {
  return command.addOption(choiceOption('-o, --output <format>', 'output format', listFormats));
}

export function addConfirmOptions(command: Command): Command {
  return addPromptOptions(
    command.option('--dry-run', 'show what would be done, without changing anything'),
  );
}

export function addPromptOptions(command: Command): Command {
  return command
    .option('--yes', 'do not ask for confirmation')
    .option('--no-input', 'never prompt, as when there is no terminal');
}

export function collect(value: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, value];
}

/** Adds the cluster options that the command `name` accepts. */
export function addSpecOptions(name: BootCommandName, command: Command): Command {
  // Put the options that have no key in a cluster file last, because they are used less often.
  const options = optionList.toSorted((a, b) => Number(!a.key) - Number(!b.key));
  for (const { flag, placeholder, shape, schema, help } of options) {
    const description = help[name];
    if (description === undefined) continue;
    const usage = shape === 'toggle' ? `--${flag}` : `--${flag} <${placeholder}>`;
    if (shape === 'list' || shape === 'map')
      command.option(usage, `${description}; repeatable`, collect);
    else command.addOption(choiceOption(usage, description, schema.enum));
  }
  return command;
}

/**
 * Creates an option whose `choices` appear in the help and in shell completion. Commander does not enforce
 * them. The command validates the value itself, so that it can print its own error message.
 */
export function choiceOption(
  usage: string,
  description: string,
  choices?: readonly string[],
): Option {
  return Object.assign(new Option(usage, description), { argChoices: choices });
}

export const kubernetesOption = [
  '--kubernetes',
  'run a Kubernetes API server on the cluster; tests reach it through KUBECONFIG or envtest',
] as const;
export const controllersOption = [
  '--controllers',
  'with --kubernetes: also run the built-in controllers and the scheduler, with simulated nodes that accept every pod',
] as const;

export const tlsCertOption = new Option(
  '--tls-cert <file>',
  'like --tls, but serve this PEM certificate, for tests that trust only their own CA; it must be valid for 127.0.0.1 or localhost',
).implies({ tls: true });
export const tlsKeyOption = new Option(
  '--tls-key <file>',
  'the unencrypted PEM key for --tls-cert',
).implies({ tls: true });

export const envOption = [
  '--env <name=template>',
  "set an environment variable for your tests. The template may contain {urls}, {url}, {host} and {port}, as in 'ETCD={host}:{port}'; repeatable",
  collect,
] as const;

export const userOption = [
  '--user <name:password>',
  'root credentials, if authentication is enabled (default: $ETCDCTL_USER)',
] as const;
