// Defines the options that several commands share. `corral --help` loads every file in this
// directory, so none may import the cluster package or a command's implementation.
import { Option } from 'commander';
import type { Command } from 'commander';

export const nodeHelp = 'a node name (n1, w2) or a role (leader, follower, worker, any)';

export function addClusterOptions(command: Command): Command {
  return addVerbosityOptions(command.option('-n, --name <name>', 'cluster name'));
}

export function addVerbosityOptions(command: Command): Command {
  return command
    .option('-q, --quiet', 'print only the result, without progress or hints')
    .option('-v, --verbose', 'print more details');
}

export function addOutputOption(command: Command): Command {
  return command.option('-o, --output <format>', 'output format: table, json or yaml');
}

export function addListCommand(group: Command, description: string): Command {
  return group.command('ls').alias('list').description(description);
}

export function addListOutputOption(command: Command): Command {
  return command.option('-o, --output <format>', 'output format: table, wide, name, json or yaml');
}

export function addConfirmOptions(command: Command): Command {
  return command
    .option('--dry-run', 'show what would be done, without changing anything')
    .option('--yes', 'do not ask for confirmation')
    .option('--no-input', 'never prompt, as when there is no terminal');
}

export function collect(value: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, value];
}

export function addStoreOptions(command: Command): Command {
  return command
    .option(
      '--from <path>',
      'start with existing data: an etcd v3 snapshot, or the data directory of a stopped member (etcd 2.0 to ' +
        '3.7, or Corral). The source is not modified',
    )
    .option(
      '--set <name=value>',
      'set an etcd flag or environment variable on all members, such as quota-backend-bytes=16777216, or ' +
        'an option of another component: proxy-NAME, discovery.NAME, fleet.NAME, locksmith.NAME or flannel.NAME; repeatable',
      collect,
      [],
    );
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

export const portOption = [
  '--port <number>',
  'also listen on this localhost port, and forward each connection to a live member; repeatable',
  collect,
] as const;

export const envOption = [
  '--env <name=template>',
  "set an environment variable for your tests. The template may contain {urls}, {url}, {host} and {port}, as in 'ETCD={host}:{port}'; repeatable",
  collect,
] as const;

export const userOption = [
  '--user <name:password>',
  'root credentials, if authentication is enabled (default: $ETCDCTL_USER)',
] as const;
