import { describe, expect, it } from 'vitest';
import {
  encodeJob,
  encodeLease,
  encodeMachine,
  decodeJobHash,
  decodeLease,
  decodeMachine,
  decodeTargetState,
  decodeUnitText,
  decodeUnitState,
  encodeUnitText,
  encodeUnitState,
} from '../../src/registry/encoding.js';
import type { Machine, UnitState } from '../../src/model/snapshot.js';

const machine: Machine = {
  id: 'abc',
  publicIp: '10.0.0.3',
  metadata: new Map([
    ['region', 'eu'],
    ['9', 'a&b'],
    ['10', '<c>'],
  ]),
  isEngineDisabled: false,
  version: 'v1.0.0',
};

const state: UnitState = {
  unit: 'web.service',
  machineId: 'abc',
  loadState: 'loaded',
  activeState: 'active',
  subState: 'running',
  hash: '86943ac9f3754cb90f8dd38bf6da7b0cad074592',
};

describe('registry encoding', () => {
  it('encodes values byte for byte as the original fleet does', () => {
    expect(encodeMachine(machine)).toBe(
      String.raw`{"ID":"abc","PublicIP":"10.0.0.3","Metadata":{"10":"\u003cc\u003e",` +
        String.raw`"9":"a\u0026b","region":"eu"},"Capabilities":{"DISABLE_ENGINE":false,` +
        '"GRPC":false},"Version":"v1.0.0"}',
    );
    expect(encodeUnitState(state)).toBe(
      '{"loadState":"loaded","activeState":"active","subState":"running","machineState":' +
        '{"ID":"abc","PublicIP":"","Metadata":null,"Capabilities":null,"Version":""},' +
        '"unitHash":"86943ac9f3754cb90f8dd38bf6da7b0cad074592"}',
    );
    expect(encodeJob('web.service', state.hash)).toBe(
      '{"Name":"web.service","UnitHash":' +
        '[134,148,58,201,243,117,76,185,15,141,211,139,246,218,123,12,173,7,69,146]}',
    );
    expect(encodeUnitText('[Service]\nExecStart=/bin/sh -c "a && b\f"\n')).toBe(
      String.raw`{"Raw":"[Service]\nExecStart=/bin/sh -c \"a \u0026\u0026 b\u000c\"\n"}`,
    );
    expect(encodeLease({ machineId: 'abc', version: 1 })).toBe('{"MachineID":"abc","Version":1}');
  });

  it('round-trips values', () => {
    const text = String.raw`a \b \\b "<&>"` + '\n\t\b\f\u2028';

    expect(decodeMachine(encodeMachine(machine))).toEqual(machine);
    expect(decodeMachine(encodeMachine({ ...machine, canVote: true }))?.canVote).toBe(true);
    expect(decodeUnitState(encodeUnitState(state), state)).toEqual(state);
    expect(decodeJobHash(encodeJob('web.service', state.hash))).toBe(state.hash);
    expect(decodeUnitText(encodeUnitText(text))).toBe(text);
  });

  it('tolerates missing and unknown fields', () => {
    expect(decodeMachine('{"ID":"abc","Metadata":null,"TotalResources":{}}')).toEqual({
      ...machine,
      publicIp: '',
      metadata: new Map(),
      version: '',
    });
    expect(decodeUnitState('{"loadState":"loaded"}', state)).toEqual({
      ...state,
      activeState: '',
      subState: '',
      hash: '',
    });
    expect(decodeLease('abc')).toEqual({ machineId: 'abc', version: 0 });
    expect(decodeTargetState('bogus')).toBe('inactive');
  });

  it.each(['', 'no JSON', '[]', 'null', '"text"', '{"UnitHash":"8694"}', '{"UnitHash":[1,2]}'])(
    'decodes %j as undefined',
    (text) => {
      const decoded = [decodeMachine(text), decodeJobHash(text), decodeUnitText(text)];

      expect(decoded).toEqual([undefined, undefined, undefined]);
    },
  );
});
