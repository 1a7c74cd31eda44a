// The words of `corral run`; what it does is in commands/run/.
import type { Command } from 'commander';
import type { RunFlags, Corral } from '../commands/run/run.js';
import type { Context } from '../context/context.js';
import {
  addStore,
  addTalk,
  collect,
  controllersOption,
  envOption,
  kubernetesOption,
  portOption,
} from './options.js';

export function addRun(
  program: Command,
  context: Context,
  exit: (code: number) => void,
  corral: Corral,
): void {
  addTalk(
    addStore(
      program
        .command('run')
        .description('run a command with a cluster of its own, break that meanwhile, and remove it')
        .argument('<command...>', 'the command; what begins with -- or here is its own')
        .option(
          '--fault <fault>',
          "in the words of corral fault, with its time: 'kill leader @2s'; also several; without a time chance says",
          collect,
          [],
        )
        .option('--repeat <number>', 'run it so often, until it fails', '1')
        .option('--seed <number>', 'the same times by chance again')
        .option(...portOption)
        .option(...envOption)
        .option(...kubernetesOption)
        .option(...controllersOption)
        .option('--tls', 'https addresses, with their CA in ETCDCTL_CACERT')
        .option('--central <number>', 'central nodes (default: 3)')
        .option('--workers <number>', 'workers (default: 0)')
        .option('--store <store>', 'corral or etcd')
        .option('--failover <way>', 'etcd or quick, as in corral up')
        .option('--runtime <runtime>', 'process or docker (default: process)'),
    ),
  )
    .addHelpText(
      'after',
      `
The command finds the cluster by ETCD_ENDPOINTS, ETCDCTL_ENDPOINTS, ETCDCTL_API, CORRAL_URL (one member),
CORRAL_NAME, and CORRAL_API_URL for faults by HTTP. The exit code is the command's, or 11 where it ends
before its faults come. Tests that look elsewhere need --port or --env; an etcd that they start from PATH is
Corral's, or with --store etcd the real one.
  corral run -- go test ./...
  corral run --port 2379 -- npm test
  corral run --env 'ETCD_ADDRESS={host}:{port}' -- pytest
  corral run --fault 'kill leader @2s' -- pytest
  corral run --fault 'pause leader --for 5s' --repeat 20 -- npm test
  corral run --kubernetes -- go test ./controllers/...`,
    )
    .action(async (words: readonly string[], flags: RunFlags) =>
      exit(
        await (await import('../commands/run/run.js')).runCommand(words, flags, context, corral),
      ),
    );
}
