// The words of up, down, start, stop, reset, status, ls and gc; what they do is in commands/.
import type { Command } from 'commander';
import type { DownFlags } from '../commands/down.js';
import type { StatusFlags } from '../commands/status.js';
import type { UpFlags } from '../commands/up/up.js';
import type { CommonOptions } from '../options/forms.js';
import type { UserFlags } from '../options/user.js';
import type { Context } from '../context/context.js';
import {
  addConsent,
  addStore,
  addList,
  addListOutput,
  addName,
  addOutput,
  addTalk,
  collect,
  portOption,
  userOption,
} from './options.js';

type Exit = (code: number) => void;

export function addLifecycle(program: Command, context: Context, exit: Exit): void {
  addUp(program, context);
  const down = program
    .command('down')
    .description('remove a cluster and everything it made')
    .argument('[name]', 'name of the cluster')
    .option('--all', 'all clusters')
    .option('--if-exists', 'no cluster of that name is no error');
  addConsent(addOutput(addName(down))).action(async (name: string | undefined, flags: DownFlags) =>
    (await import('../commands/down.js')).runDown(name, flags, context),
  );
  const start = program
    .command('start')
    .description('bring a stopped cluster back with its data')
    .argument('[name]', 'name of the cluster')
    .option('--timeout <duration>', 'give up after, and stop it again');
  addOutput(addName(start)).action(
    async (name: string | undefined, flags: CommonOptions & { readonly timeout?: string }) =>
      (await import('../commands/up/up.js')).runStart(name, flags, context),
  );
  const stop = program
    .command('stop')
    .description('end all processes of a cluster; its data stay')
    .argument('[name]', 'name of the cluster');
  addOutput(addName(stop)).action(async (name: string | undefined, flags: CommonOptions) =>
    (await import('../commands/down.js')).runStop(name, flags, context),
  );
  const reset = program
    .command('reset')
    .description(
      'make a cluster as it was after its boot: all nodes up, nothing broken, no keys but those of --from',
    )
    .argument('[name]', 'name of the cluster')
    .option(...userOption);
  addOutput(addName(reset)).action(async (name: string | undefined, flags: UserFlags) =>
    (await import('../commands/reset.js')).runReset(name, flags, context),
  );
  const status = program
    .command('status')
    .description('who leads, who lags, who is missing and why')
    .argument('[name]', 'name of the cluster')
    .option('-w, --watch', 'show it again whenever it changes');
  addListOutput(addName(status)).action(async (name: string | undefined, flags: StatusFlags) =>
    (await import('../commands/status.js')).runStatus(name, flags, context, exit),
  );
  const open = program
    .command('open')
    .description('the cluster in a browser: who leads, what is broken, and buttons to break more')
    .argument('[name]', 'name of the cluster');
  addName(open).action(async (name: string | undefined, flags: CommonOptions) =>
    (await import('../commands/open.js')).runOpen(name, flags, context),
  );
  addTalk(addListOutput(addList(program, 'all clusters'))).action(async (flags: CommonOptions) =>
    (await import('../commands/status.js')).runList(flags, context),
  );
  const gc = program
    .command('gc')
    .description('remove what killed commands left behind')
    .option('--dry-run', 'only say what would go');
  addTalk(addOutput(gc)).action(async (flags: CommonOptions & { readonly dryRun?: boolean }) =>
    (await import('../commands/down.js')).runGc(flags, context),
  );
}

function addUp(program: Command, context: Context): void {
  const up = program
    .command('up')
    .description('boot a cluster: 3 central nodes and 2 workers unless told otherwise')
    .argument('[name]', 'name of the cluster')
    .option('--runtime <runtime>', 'auto, process or docker (auto unless told otherwise)')
    .option('--central <n>', 'central nodes (3, or as many as the preset has)')
    .option('--workers <n>', 'workers (2, or as many as the preset has)')
    .option('--cloud-config <role=file>', 'cloud-config of a role (central, worker)', collect, [])
    .option(
      '--preset <name>',
      'an architecture of the CoreOS guide. laptop: one machine with a Docker engine; dev: three ' +
        'machines alike, with etcd and fleet; easy: one machine with etcd, two workers with fleet; ' +
        'production: three machines with etcd and fleet, two workers with fleet',
    )
    .option(
      '--store <store>',
      'what central nodes run. corral: the store of Corral; etcd: the etcd 3.4 or later that this ' +
        'machine has (the first unless told otherwise)',
    )
    .option(
      '--enable-v3',
      'changes nothing for new clusters; one of an older version gets the v3 API with it',
    )
    .option(
      '--failover <way>',
      'what clients see when the leader is lost. etcd: lost requests fail as with etcd, and elections ' +
        'wait; quick: as little as can be (etcd unless told otherwise)',
    )
    .option(...portOption)
    .option('--ignore-unknown', 'unknown keys in a cloud-config are warnings')
    .option('--strict', 'end with 8 when parts of a cloud-config failed; the cluster stays')
    .option('--recreate', 'remove a cluster of this name first, with its data')
    .option('--no-pull', 'ask no registry for the image of container nodes')
    .option('--keep-on-failure', 'leave what was made when the boot fails, to look at it')
    .option('--timeout <duration>', 'give up after, and undo what was made');
  addConsent(addOutput(addName(addStore(up)))).action(
    async (name: string | undefined, flags: UpFlags) =>
      (await import('../commands/up/up.js')).runUp(name, flags, context),
  );
}
