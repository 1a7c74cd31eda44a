// Defines `corral check`. The implementation is in commands/check/.
import { allCheckFaultKinds } from '@corral/check/faults';
import type { Command } from 'commander';
import type { CheckFlags } from '../commands/check/target.js';
import type { CommonOptions } from '../options/output-format.js';
import type { Context } from '../context/context.js';
import {
  addNameOption,
  addOutputOption,
  addPromptOptions,
  addVerbosityOptions,
  addSpecOptions,
  choiceOption,
  collect,
} from './options.js';

const load = () => import('../commands/check/run.js');

const runHelpText = `
Workloads (several run concurrently, each with its own clients):
  register  All clients read, write, compare-and-swap and delete a few shared keys.
  set       Every write goes to a new key.
  queue     Clients create keys in order, and dequeue each key once.
  watch     Like register, while other clients watch every change. Implies --api v3.
  lock      Clients write while they hold lease-based locks. Implies --api v3.

How a check runs:
  1. If no cluster exists, a fresh one is booted.
  2. By default, clients use every API through every member and worker, while aimed rounds lose a
     response, let a follower lag and crash, and depose and isolate the leader. On a fresh cluster,
     they also install a snapshot, compact, cut the power and lose the quorum. With --workload,
     --api or --faults, clients use one API, and each fault hits the leader in the order given.
  3. Further faults are chosen at random. After each round, the cluster recovers and is verified.
  4. All faults are healed, all keys are read again, and all members must have the same data.

--time covers the faults and the recovery from each, but not the boot of a fresh cluster. A fault
that has started always runs until the cluster has recovered, so a check can exceed --time,
especially with container nodes, which reboot after a kill.

--endpoints checks an external etcd cluster. The check writes under a key prefix of its own and
deletes those keys at the end. Faults are injected only by --nemesis COMMAND, which is run as
"COMMAND start" to inject a fault and as "COMMAND stop" to heal it.

--client checks your own service instead of etcd. COMMAND reads one JSON request per line, and prints
one response for each: see docs/guides/check-your-service.md. Unless you name a cluster, the check
boots a temporary one from --compose or corral.yaml. After a failure, it searches for the smallest
schedule of faults that fails in the same way. These options have other values with --client:
  --workload  set (default) or register
  --faults    power-loss, kill, kill-unit, pause, partition, ip-change (default: all of these);
              stop, refuse, reset, slow, drop, disk, corrupt; or none
  --time      default: 2m, or as long as the planned rounds need
  --rate      default: 200, or less if the service cannot keep up

--probe runs the same check with GET requests in place of a client, by default 20 per second. It
checks no data, only that the application recovers.

Exit codes:
  0  passed
  1  undecided
  6  the cluster or your service did not recover
  9  a response was incorrect, an acknowledged write was lost, or a member crashed`;

export function addCheckCommands(
  program: Command,
  context: Context,
  exit: (code: number) => void,
): void {
  const check = program
    .command('check')
    .description('test etcd or your service for linearizability and lost writes');
  const run = check
    .command('run')
    .description('run a workload while injecting faults, then check every response')
    .argument('[name]', 'name of the cluster');
  addCommonOptions(run.optionsGroup('Options for every check:'));
  addCorralClusterOptions(
    run.optionsGroup('Options for etcd or your service on a Corral cluster:'),
  );
  addEtcdOptions(run.optionsGroup('Options for etcd:'));
  addServiceOptions(run.optionsGroup('Options for your own service (with --client or --probe):'));
  addExternalClusterOptions(run.optionsGroup('Options for an external etcd (with --endpoints):'));
  run
    .addHelpText('after', runHelpText)
    .action(async (name: string | undefined, flags: CheckFlags) =>
      (await load()).runCheckRun(name, flags, context, exit),
    );
  addOutputOption(
    addVerbosityOptions(
      check
        .command('report')
        .description('check a saved history again and regenerate its HTML report')
        .argument('<dir>', 'results directory of "corral check run" or of a failed test'),
    ),
  ).action(async (dir: string, flags: CommonOptions) =>
    (await load()).runCheckReport(dir, flags, context, exit),
  );
}

function addCommonOptions(run: Command): Command {
  run
    .option(
      '--workload <list>',
      'comma-separated workloads: register, set, queue, watch, lock (default: watch,lock; with --api or --faults, register for the v2 API)',
    )
    .option(
      '--time <duration>',
      'how long to run the workload and inject faults (default: 30s; 45s for the default check on a fresh cluster)',
    )
    .option('--seed <number>', 'random seed; the same seed repeats the same requests and faults')
    .option(
      '--clients <number>',
      'clients per workload; each sends one request at a time (the default check adds more, to reach every node)',
      '4',
    )
    .option(
      '--rate <number>',
      'total requests per second of the recorded workloads (default: 300; unlimited with --workload, --api or --faults; 50 with --endpoints)',
    )
    .option('--out <dir>', 'directory for the results (default: ./corral-check-SEED)')
    .option('--schedule <file>', 'replay the schedule.json of an earlier check')
    .option(
      '--repeat <number>',
      'run up to this many times, and stop at the first run that does not pass',
    );
  return addOutputOption(addVerbosityOptions(addPromptOptions(run))).helpOption('-h, --help');
}

function addCorralClusterOptions(run: Command): Command {
  addNameOption(run)
    .option(
      '--faults <list>',
      `comma-separated faults: ${allCheckFaultKinds.join(', ')}; or none (default: kill,partition,pause; on a cluster that it boots, the default check adds power-loss)`,
    )
    .option(
      '--shrink-time <duration>',
      'time limit for finding the smallest schedule on a fresh cluster (default: 10m for your own service without --schedule, otherwise 0s)',
    )
    .option('--fresh', 'boot a cluster for this check, and remove it afterwards');
  return addSpecOptions('check', run);
}

function addEtcdOptions(run: Command): Command {
  return run
    .addOption(
      choiceOption(
        '--api <version>',
        'etcd API to use (default: both; with --workload or --faults, v2 unless the members run real etcd)',
        ['v2', 'v3'],
      ),
    )
    .option(
      '--lose-quorum',
      'allow faults on so many nodes at once that a Corral cluster loses quorum',
    );
}

function addServiceOptions(run: Command): Command {
  return run
    .option('--client <command>', 'check your own service, with this program as its client')
    .option(
      '--probe <url>',
      'without a client: check that GET requests such as http://web:8080/orders succeed again after each fault; can be repeated',
      collect,
    )
    .option(
      '--unit <name>',
      'a unit or a Compose service to check; can be repeated (default: all your long-running units on a temporary cluster, or all long-running Compose services)',
      collect,
    )
    .option(
      '--recovery-command <command>',
      'run this on the host if the service does not recover by itself',
    )
    .option('--config <file>', 'cluster file to boot (default: ./corral.yaml)')
    .option('--keep-ports', 'keep the fixed host ports of the cluster file or Compose file')
    .option('--corrupt <pattern>', 'also corrupt files that match, on a minority of the nodes')
    .option(
      '--recovery-time <duration>',
      'how long the service may take to start, to recover, or to deliver a queued write (default: 60s)',
    )
    .option(
      '--request-timeout <duration>',
      'time limit for each request; a new process also gets time to start (default: 3s)',
    );
}

function addExternalClusterOptions(run: Command): Command {
  return run
    .option(
      '--endpoints <urls>',
      'check an external cluster: comma-separated client URLs of its members',
    )
    .option(
      '--nemesis <command>',
      'command that injects a fault (argument "start") and heals it (argument "stop")',
    )
    .option('--prefix <prefix>', 'write only under this key prefix')
    .option('--cacert <file>', 'CA certificate for verifying the members')
    .option('--cert <file>', 'TLS client certificate')
    .option('--key <file>', 'private key for --cert')
    .option(
      '--user <name>',
      'user[:password], as in etcdctl; prefer ETCDCTL_USER and ETCDCTL_PASSWORD',
    );
}
