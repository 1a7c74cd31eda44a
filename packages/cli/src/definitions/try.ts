// Defines `corral try`. The implementation is in commands/try/.
import type { Command } from 'commander';
import type { TryFlags } from '../commands/try/options.js';
import type { Context } from '../context/context.js';
import {
  addSpecOptions,
  addOutputOption,
  addVerbosityOptions,
  collect,
  controllersOption,
  envOption,
  kubernetesOption,
  tlsCertOption,
  tlsKeyOption,
} from './options.js';

const helpText = `
Corral starts a temporary etcd cluster and runs each test without a fault (the
baseline run), then once per fault: a lost response, a refused or reordered
request, an expired lease, a closed watch, a killed leader, an outage of all
members or, with --kill, a crash of your process. A fault that exposes a bug is
reported as a finding, with a command that reproduces it.

Test runners:
  go test, Ginkgo, pytest, unittest, node --test, vitest, jest, mocha, cargo
  test and Maven run one test at a time, also when started by npm test. Any
  other command runs as a whole, unless you list its tests with --list.

Connecting:
  Tests can read ETCD_ENDPOINTS, connect to localhost:2379 (if that port is
  free), or start etcd from PATH. For anything else, use --port or --env.
  Requests to CORRAL_DIRECT_ENDPOINTS get no faults: use it for test setup and
  assertions.
  No test starts while another server, such as your own etcd, listens on
  localhost:2379 or 4001.

Kubernetes:
  With --kubernetes, Corral injects faults into an operator's requests to the
  API server, and compares the resulting objects with those of baseline runs.
  The tests must start the operator, using envtest or the server in KUBECONFIG.
  Corral stops if a test connects to a cluster in ~/.kube/config. It cannot
  prevent that first connection, and needs strace to be sure of seeing it.

Examples:
  corral try -- go test ./...
  corral try --port 4001 -- npm test
  corral try --env 'ETCD_ADDRESS={host}:{port}' -- pytest
  corral try --kubernetes -- go test ./controllers/...

Exit codes:
  0  there is no finding, and enough faults produced a result; or this shard
     has no fault to try
  1  the tests fail without faults, or never connect to the cluster
  5  another server listens on etcd's port
  6  some runs need review, or too few faults produced a result
  9  there is a finding that is not accepted in corral-try.json`;

export function addTryCommand(
  program: Command,
  context: Context,
  exit: (code: number) => void,
): void {
  addOutputOption(
    addVerbosityOptions(
      addSpecOptions(
        'try',
        program
          .command('try')
          .description('rerun your tests with injected faults to find error-handling bugs')
          .argument('<command...>', 'the test command; all remaining arguments are passed to it')
          .option(
            '--time <duration>',
            'time limit for the whole search, not counting compilation (default: 5m; none with --only)',
          )
          .option(
            '--run-timeout <duration>',
            'timeout for each run with a fault; slower runs are killed and count as hung (default: baseline duration + 20 s; unlimited with --only)',
          )
          .option('--limit <duration>', 'alias for --run-timeout')
          .option(
            '--strict',
            'report every failed run as a finding, even if the test only received the injected error',
          )
          .option('--test <id>', 'run only this test; use the ID printed in a finding')
          .option(
            '--only <fault>',
            'inject only this fault, written as REQUEST#COUNT=FAULT as in a finding; any test failure is a finding; repeatable',
            collect,
            [],
          )
          .option(
            '--list <command>',
            'for unsupported test runners: a shell command that prints one test name per line; each name replaces {test} in the test command',
          )
          .option(
            '--shard <index/count>',
            'run one part of the search, such as 2/8, to split it across machines',
          )
          .option(
            '--kill <text>',
            'also crash processes when they write to etcd, if their command line contains this text; your test must restart them',
          )
          .option(
            '--jobs <number>',
            'number of clusters to run in parallel, if the tests allow it (default: half the CPUs, more with --kubernetes on a small machine, fewer if memory is short)',
          )
          .option(
            '--accept',
            'record findings and runs to review in corral-try.json, so that they do not fail later searches',
          )
          .option('--junit <file>', 'also write a JUnit XML report')
          .option('--html <file>', 'also write an HTML report with requests and test output')
          .option('--page <file>', 'alias for --html')
          .option(...envOption)
          .option(...kubernetesOption)
          .option(...controllersOption)
          .option(
            '--operator <text>',
            'with --kubernetes: select the operator by part of its program name, user or user agent (default: the clients that use watches)',
          )
          .option('--tls', 'serve https endpoints; the CA certificate is in $ETCDCTL_CACERT')
          .addOption(tlsCertOption)
          .addOption(tlsKeyOption),
      ),
    ),
  )
    .addHelpText('after', helpText)
    .action(async (command: readonly string[], flags: TryFlags) => {
      const { runTry } = await import('../commands/try/try.js');
      const { adaptRemedies } = await import('../render/remedies.js');
      try {
        exit(await runTry(command, flags, context));
      } catch (error) {
        throw adaptRemedies(error, { name: 'try', flags, command });
      }
    });
}
