// Options that several commands share. Nothing of a cluster is loaded here: `corral --help` reads all
// of these files, and none of what the commands need.
import type { Command } from 'commander';

export function addName(command: Command): Command {
  return addTalk(command.option('-n, --name <name>', 'name of the cluster'));
}

export function addTalk(command: Command): Command {
  return command
    .option('-q, --quiet', 'only the result: no progress, no hints')
    .option('-v, --verbose', 'more facts');
}

/** Of commands that do something. */
export function addOutput(command: Command): Command {
  return command.option('-o, --output <form>', 'table, json or yaml');
}

/** What lists the things of a noun. */
export function addList(group: Command, description: string): Command {
  return group.command('ls').alias('list').description(description);
}

/** Of commands that list things. */
export function addListOutput(command: Command): Command {
  return command.option('-o, --output <form>', 'table, wide, name, json or yaml');
}

/** Of commands that destroy something. */
export function addConsent(command: Command): Command {
  return command
    .option('--dry-run', 'only say what would go')
    .option('--yes', 'ask nothing')
    .option('--no-input', 'ask nothing, as without a terminal');
}

/** The values of an option that may be given several times. */
export function collect(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}

/** For commands that boot a cluster. */
export function addStore(command: Command): Command {
  return command
    .option(
      '--from <path>',
      "begin with data: a snapshot of etcd's v3 API, or the folder of a member that is stopped, of etcd 2.0 to " +
        '3.7 or of Corral; they stay as they are',
    )
    .option(
      '--set <name=value>',
      "a setting of all members, by etcd's flag or variable, such as quota-backend-bytes=16777216",
      collect,
      [],
    );
}

/** `run` and `try` have these two alike. */
export const kubernetesOption = [
  '--kubernetes',
  'an API server of Kubernetes on the cluster, in KUBECONFIG and for envtest',
] as const;
export const controllersOption = [
  '--controllers',
  'with --kubernetes: its controllers and scheduler, and nodes that accept every pod',
] as const;

/** Of `up`, `run` and `try`. */
export const portOption = [
  '--port <number>',
  'also serve the cluster at this port of localhost, which always leads to a living member; repeatable',
  collect,
] as const;

export const envOption = [
  '--env <name=template>',
  "set your project's own variable from {urls}, {url}, {host} and {port}, as in 'ETCD={host}:{port}'; repeatable",
  collect,
] as const;

export const userOption = [
  '--user <name:password>',
  'root credentials, when authentication is on (default: $ETCDCTL_USER)',
] as const;
