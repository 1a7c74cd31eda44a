import { describe, expect, it } from 'vitest';
import { deferCleanupHooks } from '../../src/runners/go/instrument.js';

describe('deferCleanupHooks', () => {
  it.each([
    ['stop()', true],
    ['mu.Unlock()', false],
    ['s.mu.RUnlock()', false],
  ])('decides whether to hold a test before `defer %s`: %s', (call, isHeld) => {
    const source = `package p\nfunc TestA(t *testing.T) {\n\tdefer ${call}\n}\n`;

    expect(deferCleanupHooks(source).includes('CorralCleanup')).toBe(isHeld);
  });
});
