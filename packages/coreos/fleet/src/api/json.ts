// Encodes and decodes the JSON of fleet's API v1. Keys are in alphabetical order, and empty values
// are omitted. (fleet's documentation, "fleet API v1")
import type { Explanation } from '../engine/explain.js';
import { targetStates } from '../model/snapshot.js';
import type { TargetState, UnitState } from '../model/snapshot.js';
import { unitFile } from '../model/unit-text.js';
import type { UnitOption } from '../model/unit-text.js';
import type { MachineView, UnitView } from '../model/views.js';

export type Json = Readonly<Record<string, unknown>>;

export function unitToJson({ name, file, ...unit }: UnitView): Json {
  return omitEmpty({
    currentState: unit.currentState,
    desiredState: unit.targetState,
    machineID: unit.machineId,
    name,
    options: file.options.map((option) =>
      omitEmpty({ name: option.name, section: option.section, value: option.value }),
    ),
  });
}

export function unitFromJson(value: unknown): UnitView | undefined {
  const json = asObject(value);
  const options = optionsFromJson(json?.['options']);
  if (json === undefined || options === undefined) return undefined;
  return {
    name: asString(json['name']),
    file: unitFile(options),
    targetState: parseTargetState(json['desiredState']) ?? 'inactive',
    currentState: parseTargetState(json['currentState']) ?? 'inactive',
    machineId: asString(json['machineID']) === '' ? undefined : asString(json['machineID']),
  };
}

export function stateToJson(state: UnitState): Json {
  return omitEmpty({
    hash: state.hash,
    machineID: state.machineId,
    name: state.unit,
    systemdActiveState: state.activeState,
    systemdLoadState: state.loadState,
    systemdSubState: state.subState,
  });
}

export function unitStateFromJson(value: unknown): UnitState | undefined {
  const json = asObject(value);
  if (json === undefined) return undefined;
  return {
    unit: asString(json['name']),
    machineId: asString(json['machineID']),
    loadState: asString(json['systemdLoadState']),
    activeState: asString(json['systemdActiveState']),
    subState: asString(json['systemdSubState']),
    hash: asString(json['hash']),
  };
}

export function machineToJson({ id, metadata, publicIp }: MachineView): Json {
  const pairs = [...metadata].sort(([a], [b]) => (a < b ? -1 : 1));
  return omitEmpty({ id, metadata: Object.fromEntries(pairs), primaryIP: publicIp });
}

export function machineFromJson(value: unknown): MachineView | undefined {
  const json = asObject(value);
  if (json === undefined) return undefined;
  const metadata = Object.entries(asObject(json['metadata']) ?? {});
  return {
    id: asString(json['id']),
    publicIp: asString(json['primaryIP']),
    metadata: new Map(metadata.map(([key, item]) => [key, asString(item)])),
  };
}

/** A machine's reason is the empty string if the unit can run there. */
export function explanationToJson({ summary, machines }: Explanation): Json {
  const reasons = [...machines].map(([id, reason]) => [id, reason ?? ''] as const);
  return { machines: Object.fromEntries(reasons), summary };
}

export function explanationFromJson(value: unknown): Explanation | undefined {
  const json = asObject(value);
  if (json === undefined) return undefined;
  const reasons = Object.entries(asObject(json['machines']) ?? {});
  const machines = reasons.map(
    ([id, reason]) => [id, reason === '' ? undefined : asString(reason)] as const,
  );
  return { summary: asString(json['summary']), machines: new Map(machines) };
}

export function parseTargetState(value: unknown): TargetState | undefined {
  return targetStates.find((state) => state === value);
}

/** A missing list counts as empty. Returns undefined if any option is invalid. */
export function optionsFromJson(value: unknown): readonly UnitOption[] | undefined {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value)) return undefined;
  const options = value.map((item) => {
    const json = asObject(item);
    const [section, name] = [asString(json?.['section']), asString(json?.['name'])];
    return section === '' || name === ''
      ? undefined
      : { section, name, value: asString(json?.['value']) };
  });
  return options.every((option) => option !== undefined) ? options : undefined;
}

export function asObject(value: unknown): Json | undefined {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isObject ? (value as Json) : undefined;
}

function asString(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

export function omitEmpty(json: Json): Json {
  const isEmpty = (value: unknown): boolean =>
    value === undefined ||
    value === '' ||
    (typeof value === 'object' && value !== null && Object.keys(value).length === 0);
  return Object.fromEntries(Object.entries(json).filter(([, value]) => !isEmpty(value)));
}
