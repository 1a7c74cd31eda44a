// Tests the validation of the settings that a cluster passes to its etcd members.
import { describe, expect, it } from 'vitest';
import { findContradiction, checkSetting, resolveSettingName } from '../../src/settings.js';

describe('a single setting', () => {
  it.each([
    ['max-txn-ops', '64', { kind: 'counts' }],
    ['heartbeat-interval', '', { kind: 'counts' }],
    ['auto-compaction-retention', '5m', { kind: 'counts' }],
    ['snapshot-count', 'many', { kind: 'wrong', wanted: 'a non-negative integer' }],
    ['quota-backend-bytes', '16MB', { kind: 'wrong', wanted: 'an integer' }],
    ['auto-compaction-mode', 'daily', { kind: 'wrong', wanted: 'periodic or revision' }],
    ['max-txn-op', '64', { kind: 'unknown', nearest: 'max-txn-ops' }],
    ['colour', 'blue', { kind: 'unknown', nearest: undefined }],
    ['listen-client-urls', 'http://h:1', { kind: 'own' }],
    ['unsupported-arch', 'arm64', { kind: 'own' }],
    ['initial-election-tick-advance', 'false', { kind: 'idle' }],
    ['backend-batch-limit', '5', { kind: 'idle' }],
    ['host-whitelist', 'a', { kind: 'idle' }],
    ['max-learners', '2', { kind: 'counts' }],
    ['watch-progress-notify-interval', '5s', { kind: 'counts' }],
    ['experimental-watch-progress-notify-interval', '5s', { kind: 'counts' }],
    ['compaction-sleep-interval', '5s', { kind: 'idle' }],
    ['experimental-compaction-sleep-interval', 'soon', { kind: 'wrong' }],
    [
      'feature-gates',
      'InitialCorruptCheck=true,CompactHashCheck=true',
      {
        kind: 'idle',
        why: expect.stringMatching(
          /^each member verifies the checksums of its own files[^;]*$/,
        ) as string,
      },
    ],
    ['feature-gates', 'LeaseCheckpoint=false', { kind: 'counts' }],
    [
      'feature-gates',
      'Nonsense=true',
      {
        kind: 'wrong',
        wanted: expect.stringMatching(
          /^NAME=true or NAME=false, where NAME is one of .*LeaseCheckpoint/,
        ) as string,
      },
    ],
    ['feature-gates', 'SetMemberLocalAddr=true', { kind: 'wrong' }],
  ])('classifies %s=%s', (name, value, expected) => {
    expect(checkSetting(name, value, 'corral')).toMatchObject(expected);
  });

  it('reports that a real etcd honors its own flags but ignores Corral’s', () => {
    expect(checkSetting('backend-batch-limit', '5', 'etcd')).toEqual({ kind: 'counts' });
    expect(checkSetting('watch-history', '5000', 'etcd')).toMatchObject({ kind: 'idle' });
  });

  it.each(['max-txn-ops', '--max-txn-ops', 'ETCD_MAX_TXN_OPS'])(
    'recognizes the spelling %s',
    (text) => {
      expect(resolveSettingName(text)).toBe('max-txn-ops');
    },
  );

  it('does not translate the old name of a renamed flag, which older etcd versions need', () => {
    expect(resolveSettingName('ETCD_EXPERIMENTAL_MEMORY_MLOCK')).toBe('experimental-memory-mlock');
  });

  it('maps a variable to a flag name that contains capital letters', () => {
    expect(resolveSettingName('ETCD_EXPERIMENTAL_GRPC_ADDR')).toBe('experimental-gRPC-addr');
    expect(resolveSettingName('ETCD_QUOTA_BACKEND_BITES')).toBe('quota-backend-bites');
  });
});

describe('conflicting settings', () => {
  it.each([
    [{ ETCD_HEARTBEAT_INTERVAL: '50', ETCD_ELECTION_TIMEOUT: '500' }, undefined],
    [
      { ETCD_HEARTBEAT_INTERVAL: '1000' },
      '-election-timeout[1000ms] should be at least as 5 times as -heartbeat-interval[1000ms]',
    ],
    [
      { ETCD_AUTO_COMPACTION_MODE: 'revision', ETCD_AUTO_COMPACTION_RETENTION: '5m' },
      '-auto-compaction-retention=5m is invalid: use a number of revisions',
    ],
    // A member’s addresses are not checked, because they are filled in later.
    [{ ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379', ETCD_MAX_TXN_OPS: '5' }, undefined],
  ])('checks %j and reports %s', (variables, message) => {
    expect(findContradiction(new Map(Object.entries(variables)))).toBe(message);
  });
});
