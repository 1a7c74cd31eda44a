// Implements `corral cloud-config diff`, which compares the nodes that two files would produce.
import { comparePlans, planCloudConfig } from '@corral/cloudinit';
import type { Step, PlanChange } from '@corral/cloudinit';
import type { Context } from '../../context/context.js';
import { printOut, createColors } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import { readOutputFormat } from '../../options/output-format.js';
import type { CommonOptions } from '../../options/output-format.js';
import { readNodeAddress, parseCloudConfig, readUserFile } from './user-file.js';
import type { AddressFlags } from './user-file.js';
import { escapeControls } from '@corral/kit';

type DiffResult = {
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
  const format = readOutputFormat(flags);
  const { addresses } = readNodeAddress(flags);
  if (names.every((name) => name === '-'))
    throw new UsageError('only one of the files can be stdin');
  const plans: { readonly file: string; readonly steps: readonly Step[] }[] = [];
  for (const name of names) {
    const file = await readUserFile(name, context);
    const onFailure = (): void => undefined;
    const steps = planCloudConfig(parseCloudConfig(file, addresses), addresses, { onFailure });
    plans.push({ file: file.file, steps });
  }
  const [before, after] = plans as [(typeof plans)[0], (typeof plans)[0]];
  const changes = comparePlans(before.steps, after.steps, { secrets: flags.showContent === true });
  const result: DiffResult = {
    schema: 1,
    before: before.file,
    after: after.file,
    same: changes.length === 0,
    changes,
  };
  if (format !== 'table') await printObject(context, format, result);
  else if (!result.same) printOut(context, renderChanges(result, context));
  return result.same ? 0 : 1;
}

type PropertyChange = PlanChange['facts'][number];

const changeMarkers = { added: '+', removed: '-', changed: '~' } as const;
const kindLabels: Readonly<Record<PlanChange['kind'], string>> = {
  hostname: 'host name',
  user: 'user',
  'ssh-key': 'SSH key',
  file: 'file',
  unit: 'unit',
  'drop-in': 'drop-in',
  setting: 'setting',
  order: 'order of',
};

function renderChanges({ before, after, changes }: DiffResult, context: Context): string {
  const c = createColors(context, 'stdout');
  const markerColors = { '+': c.green, '-': c.red, '~': c.yellow, '@': c.cyan, ' ': c.dim };
  const colorize = (line: string): string => {
    const color = markerColors[line.charAt(0) as keyof typeof markerColors] as
      | ((text: string) => string)
      | undefined;
    return color?.(line) ?? line;
  };
  const lines = changes.flatMap((change) => [
    colorize(escapeControls(formatChangeTitle(change))),
    ...(change.lines ?? []).map((line) => `    ${colorize(escapeControls(line))}`),
  ]);
  return [`--- ${before}`, `+++ ${after}`, ...lines, ''].join('\n');
}

function formatChangeTitle({ kind, subject, change, facts: properties }: PlanChange): string {
  const name = [kindLabels[kind], subject].filter((part) => part !== '').join(' ');
  const visibleProperties =
    change === 'changed'
      ? properties
      : properties.filter((property) => !isDefaultProperty(property));
  const details =
    kind === 'ssh-key'
      ? ''
      : visibleProperties.map((property) => formatProperty(property, change)).join(', ');
  return `${changeMarkers[change]} ${name}${details === '' ? '' : `: ${details}`}`;
}

/** Whether a property is too ordinary to be worth showing, such as a file's default mode or owner. */
function isDefaultProperty({ name, before, after }: PropertyChange): boolean {
  return name === 'folder' || ['0644', 'root'].includes(after ?? before ?? '');
}

function formatProperty(
  { name, before, after }: PropertyChange,
  change: PlanChange['change'],
): string {
  const label = ['value', 'name'].includes(name) ? '' : `${name.replace(/folder$/, 'directory')} `;
  if (change !== 'changed') return `${label}${after ?? before ?? ''}`;
  return `${label}${before ?? 'none'} → ${after ?? 'none'}`;
}
