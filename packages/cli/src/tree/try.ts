// The words of `corral try`; what it does is in commands/try/.
import type { Command } from 'commander';
import type { TryFlags } from '../commands/try/wishes.js';
import type { Context } from '../context/context.js';
import {
  addStore,
  addOutput,
  addTalk,
  collect,
  controllersOption,
  envOption,
  kubernetesOption,
  portOption,
} from './options.js';

export function addTry(program: Command, context: Context, exit: (code: number) => void): void {
  addOutput(
    addTalk(
      addStore(
        program
          .command('try')
          .description(
            'inject faults under your tests, to find those that your application does not survive',
          )
          .argument('<command...>', 'the test command; all remaining arguments are passed to it')
          .option(
            '--time <duration>',
            'time limit of the search; compiling does not count (default: 5m; none with --only)',
          )
          .option(
            '--limit <duration>',
            'timeout for each run; slower runs count as hung (default: 20 s more than without a fault; none with --only)',
          )
          .option(
            '--strict',
            'every failed run is a finding, also when the injected error was passed up',
          )
          .option('--test <id>', 'search this test alone, as a finding names it')
          .option(
            '--only <fault>',
            'inject this fault alone, as a finding names it; any failure is a finding',
            collect,
            [],
          )
          .option(
            '--list <command>',
            'for another test runner: a shell command that prints one test a line; {test} in the test command stands for it',
          )
          .option(
            '--shard <index/count>',
            'do one part of the search, such as 2/8, on each of several machines',
          )
          .option(
            '--kill <word>',
            'also kill processes with that word in their command line at a write; your test restarts them',
          )
          .option(
            '--jobs <number>',
            'clusters side by side, if the tests pass that way (default: half the processors)',
          )
          .option(
            '--accept',
            'write findings and runs to review to corral-try.json: later searches pass with them',
          )
          .option('--junit <file>', 'also write the result as JUnit XML')
          .option('--page <file>', 'also write the findings, with requests and output, as HTML')
          .option(...portOption)
          .option(...envOption)
          .option(...kubernetesOption)
          .option(...controllersOption)
          .option(
            '--operator <word>',
            "with --kubernetes: a part of the operator's program, user or user agent (default: who watches)",
          )
          .option('--tls', 'https addresses, with their CA in ETCDCTL_CACERT')
          .option('--central <number>', 'central nodes (default: 3; 1 with --kubernetes)')
          .option('--store <store>', 'corral or etcd')
          .option('--failover <way>', 'etcd or quick, as in corral up')
          .option('--runtime <runtime>', 'process or docker (default: process)'),
      ),
    ),
  )
    .addHelpText(
      'after',
      `
Each test runs without a fault, and then once for each: a response is lost, a request is refused or overtaken, a
lease expires, a watch ends, the leader dies, all members are down, or your process is killed (--kill).
go test, Ginkgo, pytest, unittest, node --test, vitest, jest, mocha, cargo test and Maven run one test at a time,
also behind npm test; other commands run whole, unless --list names their tests.
Tests find the cluster by ETCD_ENDPOINTS, at localhost:2379 if that port is free, by --port or --env, or by
starting etcd from PATH. Requests that only prepare or check a test may go to CORRAL_DIRECT_ENDPOINTS.
  corral try -- go test ./...
  corral try --port 4001 -- npm test
  corral try --env 'ETCD_ADDRESS={host}:{port}' -- pytest
With --kubernetes, an operator's requests to its API server fail, and the objects are compared with those of runs
without a fault. The tests have to start the operator, against envtest or the server in KUBECONFIG.
  corral try --kubernetes -- go test ./controllers/...
Exit codes: 0 every fault was survived, or its error passed up to the test; 6 there are runs to review, or too
little was tried; 9 a finding that corral-try.json does not have; 1 the tests do not pass, or reach no cluster.`,
    )
    .action(async (words: readonly string[], flags: TryFlags) =>
      exit(await (await import('../commands/try/try.js')).runTry(words, flags, context)),
    );
}
