// Validates faults that arrive as JSON from a command, the dashboard or a file.
import { ClusterError } from '@corral/kit';
import {
  isLinkKind,
  isNodeKind,
  linkFaultKinds,
  linkFaults,
  measures,
  nodeFaultKinds,
  wholeFaultKinds,
} from './faults.js';
import type { FaultSpec, LinkFault, LinkName } from './faults.js';

type Fields = Readonly<Record<string, unknown>>;

/** Throws `ClusterError` E_CONFIG, naming the field that is missing or invalid. */
export function readFault(value: unknown): FaultSpec {
  const fields = isFields(value) ? value : {};
  const { kind } = fields;
  if (isNodeKind(kind)) return { kind, node: text(fields, 'node') };
  if (isLinkKind(kind)) {
    const measured = linkFaults[kind].measures.flatMap((name) =>
      measures[name].isOptional === true && fields[name] === undefined
        ? []
        : [[name, amount(fields, name)] as const],
    );
    return { kind, links: links(fields), ...Object.fromEntries(measured) } as LinkFault;
  }
  if (kind === 'discovery' || kind === 'no-leader') return { kind };
  if (kind === 'clock' || kind === 'disk') return { kind, on: text(fields, 'on') };
  const known = [...nodeFaultKinds, ...wholeFaultKinds, ...linkFaultKinds];
  throw refused('kind', `one of ${known.join(' ')}`, kind);
}

function links(fields: Fields): readonly LinkName[] {
  const { links: given } = fields;
  if (!Array.isArray(given) || given.length === 0) {
    throw refused('links', 'a list like [{"from":"n1","to":"n2"}]', given);
  }
  return given.map((link: unknown) => {
    const ends = isFields(link) ? link : {};
    const read = { from: text(ends, 'from'), to: text(ends, 'to') };
    if (read.from === read.to) throw refused('links', 'links with two different ends', link);
    return read;
  });
}

function text(fields: Fields, name: string): string {
  const value = fields[name];
  if (typeof value !== 'string' || value === '') throw refused(name, 'a node name', value);
  return value;
}

function amount(fields: Fields, name: keyof typeof measures): number {
  const value = fields[name];
  const { max = Number.MAX_VALUE } = measures[name];
  if (typeof value === 'number' && value >= 0 && value <= max) return value;
  const range = max === Number.MAX_VALUE ? 'of 0 or more' : `from 0 to ${max}`;
  throw refused(name, `a number ${range}`, value);
}

function refused(name: string, needed: string, value: unknown): ClusterError {
  const found = value === undefined ? 'nothing' : JSON.stringify(value).slice(0, 100);
  return new ClusterError(
    'E_CONFIG',
    `invalid fault: "${name}" must be ${needed}, but got ${found}`,
  );
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
