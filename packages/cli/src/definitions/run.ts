// Defines `corral run`. The implementation is in commands/run/.
import type { Command } from 'commander';
import type { RunFlags, RunCli } from '../commands/run/run.js';
import type { Context } from '../context/context.js';
import {
  addSpecOptions,
  addVerbosityOptions,
  collect,
  controllersOption,
  envOption,
  kubernetesOption,
  tlsCertOption,
  tlsKeyOption,
} from './options.js';

export function addRunCommand(
  program: Command,
  context: Context,
  exit: (code: number) => void,
  runCli: RunCli,
): void {
  addVerbosityOptions(
    addSpecOptions(
      'run',
      program
        .command('run')
        .description('run a command against a temporary cluster, optionally injecting faults')
        .argument('<command...>', 'the command to run; all remaining arguments are passed to it')
        .option(
          '--fault <fault>',
          "inject a fault, written as for corral fault plus a time: 'kill leader @2s'; without a time, a random one is used; repeatable",
          collect,
          [],
        )
        .option(
          '--repeat <number>',
          'run the command this many times, stopping at the first failure',
          '1',
        )
        .option('--seed <number>', 'seed for the random fault times, to reproduce a run')
        .option(...envOption)
        .option(...kubernetesOption)
        .option(...controllersOption)
        .option('--tls', 'serve https endpoints; the CA certificate is in $ETCDCTL_CACERT')
        .addOption(tlsCertOption)
        .addOption(tlsKeyOption)
        .option(
          '--config <file>',
          'boot the cluster that a file such as corral.yaml describes; flags override it',
        ),
    ),
  )
    .addHelpText(
      'after',
      `
Corral starts a cluster, runs the command, and then removes the cluster.

Environment of the command:
  ETCD_ENDPOINTS, ETCDCTL_ENDPOINTS  client URLs of all members
  ETCDCTL_API                        3
  CORRAL_URL                         client URL of one member
  CORRAL_NAME                        name of the cluster
  CORRAL_API_URL                     HTTP API for injecting faults

If your tests use another address or variable, add --port or --env. If they
start etcd from PATH, they get Corral's etcd, or real etcd with --store etcd.

Examples:
  corral run -- go test ./...
  corral run --port 2379 -- npm test
  corral run --env 'ETCD_ADDRESS={host}:{port}' -- pytest
  corral run --fault 'kill leader @2s' -- pytest
  corral run --fault 'pause leader --for 5s' --repeat 20 -- npm test
  corral run --kubernetes -- go test ./controllers/...

The command does not start while another server, such as your own etcd, listens
on localhost:2379 or 4001.

Exits with the command's exit code. A command that passes still gives 11 if it
finishes before a --fault is injected, and 1 if it never used the cluster.`,
    )
    .action(async (command: readonly string[], flags: RunFlags) => {
      const { runWithCluster } = await import('../commands/run/run.js');
      const { adaptRemedies } = await import('../render/remedies.js');
      try {
        exit(await runWithCluster(command, flags, context, runCli));
      } catch (error) {
        throw adaptRemedies(error, { name: 'run', flags, command });
      }
    });
}
