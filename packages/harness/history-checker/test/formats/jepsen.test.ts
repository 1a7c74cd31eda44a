// Tests the Jepsen format, and compares our verdicts with those of the Porcupine checker on its
// logs of an early etcd (test_data/jepsen in its repository). To run the comparison, set
// CORRAL_JEPSEN to a directory with the etcd_NNN.log files and porcupine_test.go, which holds the
// expected verdicts.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkHistory } from '../../src/index.js';
import { jepsenRegister, readJepsen } from '../support/jepsen.js';

const jepsenDir = process.env['CORRAL_JEPSEN'];

it('reads Jepsen log lines', () => {
  const log = [
    'INFO  jepsen.util - 0\t:invoke\t:write\t1',
    'INFO  jepsen.util - 0\t:ok\t:write\t1',
    'INFO  jepsen.util - 1\t:invoke\t:cas\t[1 2]',
    'INFO  jepsen.util - 1\t:ok\t:cas\t[1 2]',
    'INFO  jepsen.util - 0\t:invoke\t:read\tnil',
    'INFO  jepsen.util - 0\t:ok\t:read\t1',
  ];

  const history = readJepsen(log);
  const verdict = checkHistory(history, { initial: jepsenRegister });

  expect(verdict).toMatchObject({
    kind: 'violation',
    reason: 'client 0 read and got "1", but the key was "2" at that point',
  });
  const [first = '', ...otherLines] = log;
  expect(readJepsen([`\ufeff${first}`, ...otherLines])).toEqual(history);
});

it('reports the line number of an invalid event', () => {
  expect(() => readJepsen(['{:process 1, :type :invoke, :f :pop, :value nil}'])).toThrow(
    'line 1: unknown operation :pop nil',
  );
  expect(() => readJepsen(['', '{:process 1, :type :ok, :f :read, :value 3}'])).toThrow(
    'line 2: process 1 has a completion (:ok) without an invocation',
  );
});

it("agrees with Porcupine's verdicts on the logs of an early etcd", (context) => {
  if (jepsenDir === undefined) {
    context.skip('Jepsen histories are not checked: set CORRAL_JEPSEN to their directory');
    return;
  }
  const goTestSource = readFileSync(join(jepsenDir, 'porcupine_test.go'), 'utf8');
  const expectedVerdicts = [...goTestSource.matchAll(/checkJepsen\(t, (\d+), (true|false)\)/g)];
  const mismatches: string[] = [];

  for (const [, logNumber = '', isLinearizable] of expectedVerdicts) {
    const path = join(jepsenDir, `etcd_${logNumber.padStart(3, '0')}.log`);
    expect(existsSync(path), path).toBe(true);
    const history = readJepsen(readFileSync(path, 'utf8').split('\n'));
    const { kind } = checkHistory(history, { initial: jepsenRegister });
    if (kind !== (isLinearizable === 'true' ? 'linearizable' : 'violation'))
      mismatches.push(`${path}: ${kind}`);
  }

  console.log(
    `${expectedVerdicts.length - mismatches.length} of ${expectedVerdicts.length} verdicts agree`,
  );
  expect(mismatches).toEqual([]);
});
