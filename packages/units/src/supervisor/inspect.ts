// What the supervisor makes of a unit's name: a unit to start, a stand-in that is always there,
// one that is skipped with its reason, one that is broken.
import { isShipped, unmetCheck } from '../conditions/conditions.js';
import type { CheckContext } from '../conditions/conditions.js';
import { loadUnit, realName } from '../files/load.js';
import { UnitError } from '../files/unit-file.js';
import type { Unit } from '../files/unit-file.js';
import { typeOf } from '../files/unit-name.js';
import { passiveKinds, readPassive } from '../kinds/passive-kinds.js';
import type { PassiveUnitFile } from '../kinds/passive-unit.js';
import type { LoadState } from '../manager/unit-manager.js';
import type { ExecLine } from '../options/command-line.js';
import { readService } from '../options/service.js';
import type { Service } from '../options/service.js';
import { notifyProblem } from '../processes/notify-socket.js';

type Definition =
  | { readonly kind: 'service'; readonly service: Service }
  | { readonly kind: 'passive'; readonly file: PassiveUnitFile };

/** A unit that can be started. */
export type Startable = Definition & { readonly unit: Unit };

export type Inspected = (
  | Startable
  /** A target without a file: nothing to run, and nothing to wait for. */
  | { readonly kind: 'stand-in' }
  | { readonly kind: 'not-found'; readonly reason: string }
  /** `isUnmet`: by a condition that the user wrote. */
  | { readonly kind: 'skipped'; readonly reason: string; readonly isUnmet?: boolean }
  | { readonly kind: 'failed'; readonly reason: string }
) & {
  /** What its files say and what is ignored; absent where they were not read. */
  readonly warnings?: readonly string[];
};

export type FoundUnit = {
  readonly loadState: LoadState;
  /** Why it cannot be run as it is written. */
  readonly reason?: string | undefined;
  readonly unit?: Unit;
  readonly path?: string;
};

export type InspectContext = CheckContext & { isOwnServer(path: string): boolean };

/** The types of units that plain processes cannot have, with the reason. */
const foreignKinds: ReadonlyMap<string, string> = new Map([
  ['mount', 'process nodes cannot mount file systems; use --runtime docker'],
  ['automount', 'process nodes cannot mount file systems; use --runtime docker'],
  ['swap', 'process nodes use the swap space of the host and cannot change it'],
  ['slice', 'process nodes have no control groups; use --runtime docker'],
  ['scope', 'scopes are created only by programs, and process nodes have no control groups'],
  ['device', 'process nodes have no devices'],
]);

/** Never throws for what a unit file says. */
export function inspectUnit(name: string, context: InspectContext): Inspected {
  const foreign = foreignName(name);
  if (foreign !== undefined) return { kind: 'skipped', reason: foreign };
  try {
    const loaded = loadUnit(context.root, name);
    if (loaded.kind === 'not-found' && name.endsWith('.target')) return { kind: 'stand-in' };
    if (loaded.kind === 'masked') return { kind: 'skipped', reason: 'it is masked' };
    if (loaded.kind === 'not-found') {
      return { kind: 'not-found', reason: `unit ${name} not found on this node` };
    }
    return inspectLoaded(loaded.unit, context);
  } catch (error) {
    if (!(error instanceof UnitError)) throw error;
    return flawed(error);
  }
}

/** Why no unit of this name can run here, whatever its file says. */
function foreignName(name: string): string | undefined {
  if (/^docker(-[a-z]+)?\.(service|socket)$/.test(name)) {
    return 'process nodes have no Docker daemon; use --runtime docker';
  }
  const type = typeOf(name);
  if (type === 'service' || passiveKinds.has(type)) return undefined;
  return foreignKinds.get(type) ?? `the embedded supervisor does not run ${type} units`;
}

/** How a unit is loaded, whatever its conditions say. Never throws for what a unit file says. */
export function findUnit(name: string, context: InspectContext): FoundUnit {
  const loaded = attempt(() => loadUnit(context.root, name));
  if (loaded instanceof UnitError) return { loadState: 'bad-setting', reason: loaded.message };
  // The supervisor reaches every target, be there a file or not.
  if (name.endsWith('.target') && loaded.kind === 'not-found') return { loadState: 'loaded' };
  if (loaded.kind !== 'loaded') return { loadState: loaded.kind };
  const { unit, path } = loaded;
  const reason = foreignName(name) ?? flawOf(unit, context);
  return { loadState: reason === undefined ? 'loaded' : 'bad-setting', reason, unit, path };
}

function flawOf(unit: Unit, context: InspectContext): string | undefined {
  const read = attempt(() => readDefinition(unit, context, () => undefined));
  return read instanceof UnitError ? read.message : unfit(unit, read, context);
}

function inspectLoaded(unit: Unit, context: InspectContext): Inspected {
  const warnings: string[] = [];
  const read = attempt(() => readDefinition(unit, context, (one) => warnings.push(one)));
  const found = attempt(() => judge(unit, read, context));
  return { ...(found instanceof UnitError ? flawed(found) : found), warnings };
}

function readDefinition(
  unit: Unit,
  { root, specifiers }: InspectContext,
  onIgnored: (warning: string) => void,
): Definition {
  const file = readPassive(unit, specifiers, onIgnored);
  if (file === undefined) return { kind: 'service', service: readService(unit, onIgnored) };
  const triggers = file.triggers === undefined ? undefined : realName(root, file.triggers);
  return { kind: 'passive', file: triggers === undefined ? file : { ...file, triggers } };
}

/** A condition that does not hold comes before a flaw of the unit. */
function judge(unit: Unit, read: Definition | UnitError, context: InspectContext): Inspected {
  const unmet = unmetCheck(unit, 'Condition', context);
  if (unmet !== undefined) return { kind: 'skipped', reason: unmet, isUnmet: !isShipped(unit) };
  const failed = unmetCheck(unit, 'Assert', context);
  if (failed !== undefined) return { kind: 'failed', reason: `assertion failed: ${failed}` };
  if (read instanceof UnitError) throw read;
  const reason = unfit(unit, read, context);
  return reason === undefined ? { ...read, unit } : { kind: 'skipped', reason };
}

/** What plain processes do not have and the service needs. */
function unfit(unit: Unit, read: Definition, context: InspectContext): string | undefined {
  if (read.kind !== 'service') return undefined;
  const { service } = read;
  // A command that may fail does, and says why.
  const container = allLines(service).find(
    ({ path, ignoreFailure }) => /\/(docker|rkt)$/.test(path) && !ignoreFailure,
  );
  if (container !== undefined) {
    const reason = `it runs ${container.path}, but process nodes have no container engine`;
    return `${reason}; use --runtime docker${placeOf(unit, container.path)}`;
  }
  if (service.type !== 'notify' || context.isOwnServer(service.execStart[0]?.path ?? '')) {
    return undefined;
  }
  return notifyProblem === undefined ? undefined : `Type=notify cannot work: ${notifyProblem}`;
}

/** Where the unit names a program. */
function placeOf({ assignments }: Unit, path: string): string {
  const found = assignments.find(
    ({ key, value }) => key.startsWith('Exec') && /^[@:+!]*(\S+)/.exec(value)?.[1] === path,
  );
  return found === undefined ? '' : ` (${found.file}:${found.line})`;
}

function allLines(service: Service): readonly ExecLine[] {
  return [...service.execStartPre, ...service.execStart, ...service.execStartPost];
}

function flawed({ code, message }: UnitError): Inspected {
  return { kind: code === 'E_UNIT_UNSUPPORTED' ? 'skipped' : 'failed', reason: message };
}

function attempt<T>(read: () => T): T | UnitError {
  try {
    return read();
  } catch (error) {
    if (error instanceof UnitError) return error;
    throw error;
  }
}
