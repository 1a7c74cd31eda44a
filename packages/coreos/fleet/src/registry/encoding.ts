// Encodes the registry's values byte for byte as fleet does, in Go's JSON style. Decoding tolerates
// missing and unknown fields, and returns undefined for an invalid value.
import { stringifyGoJson } from '@corral/kit';
import { targetStates } from '../model/snapshot.js';
import type { Lease, Machine, TargetState, UnitState } from '../model/snapshot.js';

type Json = Readonly<Record<string, unknown>>;

export function encodeMachine(machine: Machine): string {
  const { id, publicIp, metadata, isEngineDisabled, version } = machine;
  // Serialized by hand, because a JavaScript object would move numeric keys to the front.
  const pairs = [...metadata].sort(([a], [b]) => (a < b ? -1 : 1));
  const metadataJson = pairs
    .map(([key, value]) => `${stringifyGoJson(key)}:${stringifyGoJson(value)}`)
    .join(',');
  const capabilities = stringifyGoJson({
    DISABLE_ENGINE: isEngineDisabled,
    GRPC: false,
    // Corral's extension. The original fleet ignores capabilities that it does not know.
    ...(machine.canVote === true && { OUTAGE_VOTES: true }),
  });
  return (
    `{"ID":${stringifyGoJson(id)},"PublicIP":${stringifyGoJson(publicIp)},"Metadata":{${metadataJson}},` +
    `"Capabilities":${capabilities},"Version":${stringifyGoJson(version)}}`
  );
}

export function decodeMachine(text: string): Machine | undefined {
  const json = parseObject(text);
  const id = asString(json?.['ID']);
  if (json === undefined || id === '') return undefined;
  const metadata = Object.entries(asRecord(json['Metadata'])).map(
    ([key, value]) => [key, asString(value)] as const,
  );
  return {
    id,
    publicIp: asString(json['PublicIP']),
    metadata: new Map(metadata),
    isEngineDisabled: asRecord(json['Capabilities'])['DISABLE_ENGINE'] === true,
    ...(asRecord(json['Capabilities'])['OUTAGE_VOTES'] === true && { canVote: true }),
    version: asString(json['Version']),
  };
}

/** The `generation` field is Corral's extension, which the original fleet ignores. */
export function encodeUnitState(state: UnitState): string {
  const { loadState, activeState, subState, machineId, hash, generation } = state;
  const machineState = {
    ID: machineId,
    PublicIP: '',
    Metadata: null,
    Capabilities: null,
    Version: '',
  };
  return stringifyGoJson({
    loadState,
    activeState,
    subState,
    machineState,
    unitHash: hash,
    generation,
  });
}

export function decodeUnitState(
  text: string,
  location: { readonly unit: string; readonly machineId: string },
): UnitState | undefined {
  const json = parseObject(text);
  if (json === undefined) return undefined;
  const { generation } = json;
  return {
    ...location,
    loadState: asString(json['loadState']),
    activeState: asString(json['activeState']),
    subState: asString(json['subState']),
    hash: asString(json['unitHash']),
    generation: typeof generation === 'number' ? generation : undefined,
  };
}

/** fleet stores the hash as an array of bytes here, although it is hexadecimal everywhere else. */
export function encodeJob(name: string, hash: string): string {
  return stringifyGoJson({ Name: name, UnitHash: [...Buffer.from(hash, 'hex')] });
}

/** Returns the hash of the job's unit file in hexadecimal. */
export function decodeJobHash(text: string): string | undefined {
  const bytes = parseObject(text)?.['UnitHash'];
  if (!Array.isArray(bytes) || bytes.length !== 20) return undefined;
  const isByte = (byte: unknown): boolean =>
    typeof byte === 'number' && Number.isInteger(byte) && byte >= 0 && byte <= 255;
  return bytes.every(isByte) ? Buffer.from(bytes as number[]).toString('hex') : undefined;
}

export function encodeUnitText(text: string): string {
  return stringifyGoJson({ Raw: text });
}

export function decodeUnitText(text: string): string | undefined {
  const raw = parseObject(text)?.['Raw'];
  return typeof raw === 'string' ? raw : undefined;
}

/** `ViewDigest` is Corral's extension, which other engines ignore. */
export function encodeLease(
  lease: Pick<Lease, 'machineId' | 'version'>,
  viewDigest?: string,
): string {
  return stringifyGoJson({
    MachineID: lease.machineId,
    Version: lease.version,
    ViewDigest: viewDigest,
  });
}

/** Returns an empty string if the lease has no digest. */
export function decodeViewDigest(text: string): string {
  return asString(parseObject(text)?.['ViewDigest']);
}

/** Old engines stored a bare machine ID instead of JSON, which counts as version 0. */
export function decodeLease(text: string): Pick<Lease, 'machineId' | 'version'> {
  const json = parseObject(text);
  if (json === undefined) return { machineId: text, version: 0 };
  const version = json['Version'];
  return {
    machineId: asString(json['MachineID']),
    version: typeof version === 'number' ? version : 0,
  };
}

/** An unknown state counts as inactive, so that such a unit can still be changed and destroyed. */
export function decodeTargetState(text: string | undefined): TargetState {
  return targetStates.find((state) => state === text) ?? 'inactive';
}

function parseObject(text: string): Json | undefined {
  try {
    const parsed: unknown = JSON.parse(text);
    return isObject(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function asRecord(value: unknown): Json {
  return isObject(value) ? value : {};
}

function asString(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
