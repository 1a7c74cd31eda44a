// The words of `corral try`; what it does is in commands/try/.
import type { Command } from 'commander';
import type { TryFlags } from '../commands/try/try.js';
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
            'find the request to etcd or Kubernetes whose failure a program does not survive',
          )
          .argument('<command...>', 'a test command; what begins with -- or here is its own')
          .option(
            '--time <duration>',
            'ends by then with what it has found; compiling does not count (default: 2m; 5m with --kubernetes; none with --only)',
          )
          .option(
            '--limit <duration>',
            'a run that takes longer hangs (default: 20 s more than without a failure; none with --only)',
          )
          .option('--only <failure>', 'this one alone, as a finding names it', collect, [])
          .option(
            '--kill <word>',
            'programs with that word in their command line die at a write, too; your test starts them again',
          )
          .option('--jobs <number>', 'clusters side by side (default: half the processors)')
          .option('--accept', 'write the findings to corral-try.json: later runs pass with them')
          .option('--junit <file>', "the result as JUnit's XML, too")
          .option('--page <file>', 'findings with requests and output side by side, as HTML')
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
The command runs three times without a failure, and then once for each: the answer to a request is lost, a
request is refused, a lease expires, a watch ends, the leader dies, nobody leads, another request overtakes
it, or the program dies (--kill). It finds the store by
ETCD_ENDPOINTS, ETCDCTL_ENDPOINTS and CORRAL_URL. Requests that only prepare or check a test may go
to CORRAL_DIRECT_ENDPOINTS, where nothing fails.
  corral try -- go test ./...
With --kubernetes, requests of an operator to its API server fail; its test may use CORRAL_DIRECT_KUBECONFIG.
  corral try --kubernetes -- go test ./controllers/...
Exit codes: 0 survived what was tried, 6 no verdict, as when too little was tried,
9 a finding that corral-try.json does not have.`,
    )
    .action(async (words: readonly string[], flags: TryFlags) =>
      exit(await (await import('../commands/try/try.js')).runTry(words, flags, context)),
    );
}
