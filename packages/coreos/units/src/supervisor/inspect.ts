// Loads a unit and decides whether the supervisor can run it. A unit is either startable, a
// placeholder target that is always active, missing, skipped or broken.
import { isVendorUnit, findUnmetCondition } from '../conditions/conditions.js';
import type { ConditionContext } from '../conditions/conditions.js';
import { loadUnit, resolveAlias } from '../files/load.js';
import { UnitError } from '../files/unit-file.js';
import type { Unit } from '../files/unit-file.js';
import { unitType } from '../files/unit-name.js';
import { passiveUnitParsers, readPassiveUnit } from '../kinds/passive-kinds.js';
import type { PassiveUnitConfig } from '../kinds/passive-unit.js';
import type { LoadState } from '../manager/unit-manager.js';
import type { ExecLine } from '../options/command-line.js';
import { readService } from '../options/service.js';
import type { Service } from '../options/service.js';
import { notifyUnavailableReason } from '../processes/notify-socket.js';

type Definition =
  | { readonly kind: 'service'; readonly service: Service }
  | { readonly kind: 'passive'; readonly config: PassiveUnitConfig };

export type StartableUnit = Definition & { readonly unit: Unit };

export type UnitInspection = (
  | StartableUnit
  /** A target without a file, which has nothing to run or wait for. */
  | { readonly kind: 'placeholder' }
  | { readonly kind: 'not-found'; readonly reason: string }
  /** `isConditionUnmet` is true if a user's unit is skipped because one of its Condition… options is not met. */
  | { readonly kind: 'skipped'; readonly reason: string; readonly isConditionUnmet?: boolean }
  | { readonly kind: 'failed'; readonly reason: string }
) & {
  /** Warnings about ignored settings. Absent if the unit's files were not read. */
  readonly warnings?: readonly string[];
};

export type UnitLoadInfo = {
  readonly loadState: LoadState;
  /** The reason why the unit cannot run as written. */
  readonly reason?: string | undefined;
  readonly unit?: Unit;
  readonly path?: string;
};

export type InspectContext = ConditionContext & { isCorralServer(path: string): boolean };

/** The unit types that process nodes do not support, with the reason. */
const unsupportedTypeReasons: ReadonlyMap<string, string> = new Map([
  ['mount', 'process nodes cannot mount file systems; use --runtime docker'],
  ['automount', 'process nodes cannot mount file systems; use --runtime docker'],
  ['swap', 'process nodes use the swap space of the host and cannot change it'],
  ['slice', 'process nodes have no control groups; use --runtime docker'],
  ['scope', 'scopes are created only by programs, and process nodes have no control groups'],
  ['device', 'process nodes have no devices'],
]);

/** Loads and classifies a unit. An invalid unit file is reported in the result instead of thrown. */
export function inspectUnit(name: string, context: InspectContext): UnitInspection {
  const unsupportedReason = unsupportedNameReason(name);
  if (unsupportedReason !== undefined) return { kind: 'skipped', reason: unsupportedReason };
  try {
    const loaded = loadUnit(context.root, name);
    if (loaded.kind === 'not-found' && name.endsWith('.target')) return { kind: 'placeholder' };
    if (loaded.kind === 'masked') return { kind: 'skipped', reason: 'it is masked' };
    if (loaded.kind === 'not-found') {
      return { kind: 'not-found', reason: `unit ${name} not found on this node` };
    }
    return inspectLoaded(loaded.unit, context);
  } catch (error) {
    if (!(error instanceof UnitError)) throw error;
    return errorToInspection(error);
  }
}

/** Returns the reason why a unit of this name cannot run here, regardless of its file. */
function unsupportedNameReason(name: string): string | undefined {
  if (/^docker(-[a-z]+)?\.(service|socket)$/.test(name)) {
    return 'process nodes have no Docker daemon; use --runtime docker';
  }
  const type = unitType(name);
  if (type === 'service' || passiveUnitParsers.has(type)) return undefined;
  return unsupportedTypeReasons.get(type) ?? `the embedded supervisor does not run ${type} units`;
}

/**
 * Determines a unit's load state, without evaluating its conditions. An invalid unit file is
 * reported in the result instead of thrown.
 */
export function getLoadInfo(name: string, context: InspectContext): UnitLoadInfo {
  const loaded = catchUnitError(() => loadUnit(context.root, name));
  if (loaded instanceof UnitError) return { loadState: 'bad-setting', reason: loaded.message };
  // The supervisor treats every target as loaded, even without a file.
  if (name.endsWith('.target') && loaded.kind === 'not-found') return { loadState: 'loaded' };
  if (loaded.kind !== 'loaded') return { loadState: loaded.kind };
  const { unit, path } = loaded;
  const reason = unsupportedNameReason(name) ?? findLoadProblem(unit, context);
  return { loadState: reason === undefined ? 'loaded' : 'bad-setting', reason, unit, path };
}

function findLoadProblem(unit: Unit, context: InspectContext): string | undefined {
  const definition = catchUnitError(() => readDefinition(unit, context, () => undefined));
  return definition instanceof UnitError
    ? definition.message
    : findMissingFeature(unit, definition, context);
}

function inspectLoaded(unit: Unit, context: InspectContext): UnitInspection {
  const warnings: string[] = [];
  const definition = catchUnitError(() =>
    readDefinition(unit, context, (warning) => warnings.push(warning)),
  );
  const inspection = catchUnitError(() => checkStartable(unit, definition, context));
  return {
    ...(inspection instanceof UnitError ? errorToInspection(inspection) : inspection),
    warnings,
  };
}

function readDefinition(
  unit: Unit,
  { root, specifiers }: InspectContext,
  onIgnored: (warning: string) => void,
): Definition {
  const config = readPassiveUnit(unit, specifiers, onIgnored);
  if (config === undefined) return { kind: 'service', service: readService(unit, onIgnored) };
  const triggeredUnitName =
    config.triggeredUnitName === undefined
      ? undefined
      : resolveAlias(root, config.triggeredUnitName);
  return {
    kind: 'passive',
    config: triggeredUnitName === undefined ? config : { ...config, triggeredUnitName },
  };
}

/**
 * Evaluates the unit's conditions and assertions. Conditions come first, so an invalid unit whose
 * condition is not met is skipped instead of failed.
 */
function checkStartable(
  unit: Unit,
  definition: Definition | UnitError,
  context: InspectContext,
): UnitInspection {
  const unmetCondition = findUnmetCondition(unit, 'Condition', context);
  if (unmetCondition !== undefined)
    return { kind: 'skipped', reason: unmetCondition, isConditionUnmet: !isVendorUnit(unit) };
  const failedAssertion = findUnmetCondition(unit, 'Assert', context);
  if (failedAssertion !== undefined)
    return { kind: 'failed', reason: `assertion failed: ${failedAssertion}` };
  if (definition instanceof UnitError) throw definition;
  const reason = findMissingFeature(unit, definition, context);
  return reason === undefined ? { ...definition, unit } : { kind: 'skipped', reason };
}

/** Describes a feature that the service needs and process nodes lack, if there is one. */
function findMissingFeature(
  unit: Unit,
  definition: Definition,
  context: InspectContext,
): string | undefined {
  if (definition.kind !== 'service') return undefined;
  const { service } = definition;
  // Commands with the "-" prefix may fail, so they do not block the unit. They run and log their
  // own error.
  const containerCommand = startCommands(service).find(
    ({ path, ignoreFailure }) => /\/(docker|rkt)$/.test(path) && !ignoreFailure,
  );
  if (containerCommand !== undefined) {
    const reason = `it runs ${containerCommand.path}, but process nodes have no container engine`;
    return `${reason}; use --runtime docker${formatProgramLocation(unit, containerCommand.path)}`;
  }
  if (service.type !== 'notify' || context.isCorralServer(service.execStart[0]?.path ?? '')) {
    return undefined;
  }
  return notifyUnavailableReason === undefined
    ? undefined
    : `Type=notify cannot work: ${notifyUnavailableReason}`;
}

/** Formats the file and line of the Exec… option that runs `path`, as a suffix for a message. */
function formatProgramLocation({ assignments }: Unit, path: string): string {
  const assignment = assignments.find(
    ({ key, value }) => key.startsWith('Exec') && /^[@:+!]*(\S+)/.exec(value)?.[1] === path,
  );
  return assignment === undefined ? '' : ` (${assignment.file}:${assignment.line})`;
}

function startCommands(service: Service): readonly ExecLine[] {
  return [...service.execStartPre, ...service.execStart, ...service.execStartPost];
}

function errorToInspection({ code, message }: UnitError): UnitInspection {
  return { kind: code === 'E_UNIT_UNSUPPORTED' ? 'skipped' : 'failed', reason: message };
}

function catchUnitError<T>(operation: () => T): T | UnitError {
  try {
    return operation();
  } catch (error) {
    if (error instanceof UnitError) return error;
    throw error;
  }
}
