// Implements `corral cloud-config diff`, which compares the nodes that two files would produce.
import { comparePlans, planCloudConfig } from '@corral/cloudinit';
import type { Step, PlanChange } from '@corral/cloudinit';
import type { Context } from '../../context/context.js';
import { show, colours } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { outputForm } from '../../options/forms.js';
import type { CommonOptions } from '../../options/forms.js';
import { chosenAddress, configOf, readUserFile } from './user-file.js';
import type { AddressFlags } from './user-file.js';
import { escapeControls } from '@corral/kit';

type FileDifference = {
  readonly schema: 1;
  readonly before: string;
  readonly after: string;
  readonly same: boolean;
  readonly changes: readonly PlanChange[];
};

export type DiffFlags = CommonOptions & AddressFlags & { readonly showContent?: boolean };

/** Like diff(1), returns exit code 0 if there are no differences and 1 if there are. */
export async function runDiff(
  names: readonly [string, string],
  flags: DiffFlags,
  context: Context,
): Promise<0 | 1> {
  const form = outputForm(flags);
  const { addresses } = chosenAddress(flags);
  if (names.every((name) => name === '-'))
    throw new UsageError('only one of the files can be stdin');
  const plans: { readonly file: string; readonly steps: readonly Step[] }[] = [];
  for (const name of names) {
    const file = await readUserFile(name, context);
    const onFailure = (): void => undefined;
    const steps = planCloudConfig(configOf(file, addresses), addresses, { onFailure });
    plans.push({ file: file.file, steps });
  }
  const [before, after] = plans as [(typeof plans)[0], (typeof plans)[0]];
  const changes = comparePlans(before.steps, after.steps, { secrets: flags.showContent === true });
  const result: FileDifference = {
    schema: 1,
    before: before.file,
    after: after.file,
    same: changes.length === 0,
    changes,
  };
  if (form !== 'table') await printObject(context, form, result);
  else if (!result.same) show(context, renderChanges(result, context));
  return result.same ? 0 : 1;
}

type Fact = PlanChange['facts'][number];

const marks = { added: '+', removed: '-', changed: '~' } as const;
const nouns: Readonly<Record<PlanChange['kind'], string>> = {
  hostname: 'host name',
  user: 'user',
  'ssh-key': 'SSH key',
  file: 'file',
  unit: 'unit',
  'drop-in': 'drop-in',
  setting: 'setting',
  order: 'order of',
};

/** Renders each change as `+` (added), `-` (removed) or `~` (changed), followed by the changed lines of a file. */
function renderChanges({ before, after, changes }: FileDifference, context: Context): string {
  const c = colours(context, 'stdout');
  const paint = { '+': c.green, '-': c.red, '~': c.yellow, '@': c.cyan, ' ': c.dim };
  const painted = (line: string): string => {
    const known = paint[line.charAt(0) as keyof typeof paint] as
      | ((text: string) => string)
      | undefined;
    return known?.(line) ?? line;
  };
  const lines = changes.flatMap((change) => [
    painted(escapeControls(titleOf(change))),
    ...(change.lines ?? []).map((line) => `    ${painted(escapeControls(line))}`),
  ]);
  return [`--- ${before}`, `+++ ${after}`, ...lines, ''].join('\n');
}

function titleOf({ kind, subject, change, facts }: PlanChange): string {
  const name = [nouns[kind], subject].filter((word) => word !== '').join(' ');
  const news = change === 'changed' ? facts : facts.filter((fact) => !isUsual(fact));
  const told = kind === 'ssh-key' ? '' : news.map((fact) => factWords(fact, change)).join(', ');
  return `${marks[change]} ${name}${told === '' ? '' : `: ${told}`}`;
}

/** Matches properties that are not worth showing, such as the default mode and owner of a file. */
function isUsual({ name, before, after }: Fact): boolean {
  return name === 'folder' || ['0644', 'root'].includes(after ?? before ?? '');
}

function factWords({ name, before, after }: Fact, change: PlanChange['change']): string {
  const label = ['value', 'name'].includes(name) ? '' : `${name.replace(/folder$/, 'directory')} `;
  if (change !== 'changed') return `${label}${after ?? before ?? ''}`;
  return `${label}${before ?? 'none'} → ${after ?? 'none'}`;
}
