import { describe, expect, it } from 'vitest';
import {
  jobForm,
  leaseForm,
  machineForm,
  readJobHash,
  readLease,
  readMachine,
  readTargetState,
  readText,
  readUnitState,
  textForm,
  unitStateForm,
} from '../../src/registry/forms.js';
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
  it("matches fleet's byte for byte", () => {
    expect(machineForm(machine)).toBe(
      String.raw`{"ID":"abc","PublicIP":"10.0.0.3","Metadata":{"10":"\u003cc\u003e",` +
        String.raw`"9":"a\u0026b","region":"eu"},"Capabilities":{"DISABLE_ENGINE":false,` +
        '"GRPC":false},"Version":"v1.0.0"}',
    );
    expect(unitStateForm(state)).toBe(
      '{"loadState":"loaded","activeState":"active","subState":"running","machineState":' +
        '{"ID":"abc","PublicIP":"","Metadata":null,"Capabilities":null,"Version":""},' +
        '"unitHash":"86943ac9f3754cb90f8dd38bf6da7b0cad074592"}',
    );
    expect(jobForm('web.service', state.hash)).toBe(
      '{"Name":"web.service","UnitHash":' +
        '[134,148,58,201,243,117,76,185,15,141,211,139,246,218,123,12,173,7,69,146]}',
    );
    expect(textForm('[Service]\nExecStart=/bin/sh -c "a && b\f"\n')).toBe(
      String.raw`{"Raw":"[Service]\nExecStart=/bin/sh -c \"a \u0026\u0026 b\u000c\"\n"}`,
    );
    expect(leaseForm({ machineId: 'abc', version: 1 })).toBe('{"MachineID":"abc","Version":1}');
  });

  it('round-trips values', () => {
    const text = String.raw`a \b \\b "<&>"` + '\n\t\b\f\u2028';

    expect(readMachine(machineForm(machine))).toEqual(machine);
    expect(readUnitState(unitStateForm(state), state)).toEqual(state);
    expect(readJobHash(jobForm('web.service', state.hash))).toBe(state.hash);
    expect(readText(textForm(text))).toBe(text);
  });

  it('tolerates missing and unknown fields', () => {
    expect(readMachine('{"ID":"abc","Metadata":null,"TotalResources":{}}')).toEqual({
      ...machine,
      publicIp: '',
      metadata: new Map(),
      version: '',
    });
    expect(readUnitState('{"loadState":"loaded"}', state)).toEqual({
      ...state,
      activeState: '',
      subState: '',
      hash: '',
    });
    expect(readLease('abc')).toEqual({ machineId: 'abc', version: 0 });
    expect(readTargetState('bogus')).toBe('inactive');
  });

  it.each(['', 'no JSON', '[]', 'null', '"text"', '{"UnitHash":"8694"}', '{"UnitHash":[1,2]}'])(
    'decodes %j as undefined',
    (text) => {
      const decoded = [readMachine(text), readJobHash(text), readText(text)];

      expect(decoded).toEqual([undefined, undefined, undefined]);
    },
  );
});
