// Tests locksmithd's main loop against a real lock: when it reboots the machine, and when it holds
// the lock.
import { seededPrng, systemClock } from '@corral/kit';
import { ManualClock, refusingUrl } from '@corral/kit/testing';
import { EtcdClient } from '@corral/etcd-client';
import { RebootLock } from '@corral/locksmith';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { live } from '../support/daemon.js';
import type { Life } from '../support/daemon.js';
import { key, useStore } from '../support/store.js';

const store = useStore();
let lock: RebootLock;

beforeEach(() => {
  lock = new RebootLock({ etcd: store().client, clock: systemClock, prng: seededPrng(2) });
});

async function holders(): Promise<readonly string[]> {
  return (await lock.status()).holders.map(({ id }) => id);
}

function until(check: () => void | Promise<void>): Promise<void> {
  return vi.waitFor(check, { timeout: 10_000, interval: 5 });
}

const rebooted = (life: Life): Promise<void> => until(() => expect(life.reboots()).toBe(1));
const full = 'Failed to acquire lock: semaphore is at 0. Retrying in 10s.';
const unlocked = 'Unlocked existing lock for this machine';

describe('locksmithd main loop', () => {
  it('releases the lock that the machine held before its reboot', async () => {
    await lock.lock('own', 'a reboot');

    const { said } = live(store().client);

    await until(() => expect(said()).toEqual([unlocked]));
    expect(await store().value(key)).toBe('{"semaphore":1,"max":1,"holders":[]}');
  });

  it('leaves the lock to the program that owns it, and reboots after its release', async () => {
    // "corral upgrade" takes over the slot that the machine already holds.
    await lock.lock('own', 'a reboot');
    await lock.lock('own', 'an upgrade', { releasedBy: 'corral upgrade' });

    const life = live(store().client);
    const held = 'corral upgrade holds the lock for this machine';
    await until(() => expect(life.said()).toEqual([held]));
    life.updates.needReboot();
    const waits = 'Failed to acquire lock: corral upgrade holds it for this machine';
    await until(() => expect(life.said()).toEqual([held, `${waits}. Retrying in 10s.`]));

    expect([life.reboots(), await holders()]).toEqual([0, ['own']]);
    await lock.unlock('own');
    await until(() => expect(life.clock.pendingTimers).toBe(1));
    await life.clock.advance(10_000);
    await rebooted(life);
  });

  it('reboots only once an update needs a reboot', async () => {
    const life = live(store().client);
    life.updates.change('UPDATE_STATUS_DOWNLOADING');
    life.updates.change('UPDATE_STATUS_FINALIZING');
    life.updates.change('UPDATE_STATUS_IDLE');
    await life.clock.advance(3_600_000);
    expect([life.reboots(), await holders()]).toEqual([0, []]);

    life.updates.needReboot();
    await rebooted(life);

    expect(life.states).toEqual(['running', 'reboot-planned', 'rebooting']);
    expect(await holders()).toEqual(['own']);
    await life.end();
    expect(await holders()).toEqual(['own']);
  });

  it('reboots without the lock if locking is disabled', async () => {
    await lock.lock('m1', 'a reboot');
    const life = live(store().client, { isLocking: false });

    life.updates.needReboot();
    await rebooted(life);

    expect(await holders()).toEqual(['m1']);
  });

  it('waits for the lock, warns once, and reboots as soon as it is free', async () => {
    await lock.lock('m1', 'a reboot');
    const life = live(store().client);
    life.updates.needReboot();
    await until(() => expect(life.said()).toEqual([full]));
    const tries = vi.spyOn(store().client.keys, 'get');
    onTestFinished(() => tries.mockRestore());
    await life.clock.advance(10_000);
    await until(() => expect(tries).toHaveBeenCalled());

    // The clock is not advanced again, so only the watch can wake the daemon.
    await lock.unlock('m1');
    await rebooted(life);

    expect(life.said()).toEqual([full, 'Reboot sent. Going to sleep.']);
  });

  it('reboots one machine at a time', async () => {
    let away = 0;
    let awayMax = 0;
    const start = (id: string): Life =>
      live(store().client, {
        id,
        reboot: () => {
          away += 1;
          awayMax = Math.max(away, awayMax);
          return Promise.resolve();
        },
      });
    const ids = ['m1', 'm2', 'm3', 'm4'];
    const lives = ids.map(start);
    for (const { updates } of lives) updates.needReboot();

    for (let turn = 0; turn < ids.length; turn += 1) {
      await until(() => expect(away).toBe(1));
      const [id = ''] = await holders();
      const life = lives[ids.indexOf(id)];
      await life?.end();
      away = 0;
      // The machine comes back up with no pending update.
      start(id);
    }

    await until(async () => expect(await holders()).toEqual([]));
    expect([awayMax, lives.map(({ reboots }) => reboots())]).toEqual([1, [1, 1, 1, 1]]);
  });

  it('holds the lock and waits five minutes if a user is logged in', async () => {
    const life = live(store().client, { hasLogins: true });
    life.updates.needReboot();
    await until(() =>
      expect(life.said()).toEqual(['Logins detected, delaying reboot for 5 minutes.']),
    );

    await life.clock.advance(299_000);
    expect([life.reboots(), await holders()]).toEqual([0, ['own']]);
    await life.clock.advance(1_000);

    await rebooted(life);
  });

  it('releases the lock if the update is canceled or the daemon stops before the reboot', async () => {
    const life = live(store().client, { hasLogins: true });
    life.updates.needReboot();
    await until(async () => expect(await holders()).toEqual(['own']));

    life.updates.change('UPDATE_STATUS_IDLE');
    await until(async () => expect(await holders()).toEqual([]));
    expect(life.said()).toContain('A reboot is no longer needed.');
    life.updates.needReboot();
    await until(async () => expect(await holders()).toEqual(['own']));
    await life.end();

    expect([life.reboots(), await holders()]).toEqual([0, []]);
  });

  it('releases the lock if the reboot fails, and retries later', async () => {
    const results = [() => Promise.reject(new Error('no systemd')), () => Promise.resolve()];
    const life = live(store().client, { reboot: () => results.shift()!() });
    life.updates.needReboot();
    await until(() => expect(life.said()).toContain(unlocked));

    expect(life.said()[0]).toBe('Failed to reboot: no systemd. Retrying in 5m0s.');
    expect(await holders()).toEqual([]);
    await until(() => expect(life.clock.pendingTimers).toBe(1));
    await life.clock.advance(300_000);

    await until(() => expect(life.reboots()).toBe(2));
    expect(await holders()).toEqual(['own']);
  });

  it('retries while etcd is unreachable, and logs the error only once', async () => {
    const endpoints = [await refusingUrl(), await refusingUrl()];
    const nowhere = new EtcdClient({ endpoints, timeoutMs: 20 });
    onTestFinished(() => nowhere.close());
    let reached = nowhere;
    const life = live({
      get keys() {
        return reached.keys;
      },
      watch: (...asked) => reached.watch(...asked),
    });
    life.updates.needReboot();
    await until(() => expect(life.said()).toHaveLength(1));
    expect(life.said()[0]).toMatch(
      /^Unlocking old locks failed: client: etcd cluster is unavailable[^]*ECONNREFUSED[^]*Retrying in 10s\.$/,
    );

    for (const waitMs of [10_000, 20_000, 40_000]) {
      await until(() => expect(life.clock.pendingTimers).toBe(1));
      if (waitMs === 40_000) reached = store().client;
      await life.clock.advance(waitMs);
    }

    await rebooted(life);
    expect(life.said()).toHaveLength(2);
  });
});

describe('reboot windows', () => {
  /** Returns a clock set to noon in the local time zone. */
  const noon = (): ManualClock =>
    new ManualClock({ wallTime: new Date(2026, 5, 10, 12).getTime() });
  const hourMs = 3_600_000;

  it('waits for the window to open without holding the lock', async () => {
    await lock.lock('own', 'a reboot');
    const life = live(store().client, { clock: noon(), window: ['14:00', '1h'] });
    life.updates.needReboot();
    await until(() => expect(life.said()).toEqual([unlocked, 'Waiting for 2h0m0s to reboot.']));

    expect(await holders()).toEqual([]);
    await life.clock.advance(2 * hourMs);

    await rebooted(life);
  });

  it('does not reboot if the window closes while waiting for the lock', async () => {
    await lock.lock('m1', 'a reboot');
    const life = live(store().client, { clock: noon(), window: ['12:00', '1h'] });
    life.updates.needReboot();
    await until(() => expect(life.said()).toEqual([full]));

    life.clock.stepWallTime(2 * hourMs);
    await lock.unlock('m1');
    await until(() => expect(life.said()).toEqual([full, 'Waiting for 22h0m0s to reboot.']));

    expect([life.reboots(), await holders()]).toEqual([0, []]);
    await life.clock.advance(22 * hourMs);
    await rebooted(life);
  });

  it('does not reboot if the window closes during the grace period for logged-in users', async () => {
    const life = live(store().client, {
      clock: noon(),
      window: ['11:58', '4m'],
      hasLogins: true,
    });
    life.updates.needReboot();
    const logins = 'Logins detected, delaying reboot for 5 minutes.';
    await until(() => expect(life.said()).toEqual([logins]));

    await life.clock.advance(300_000);
    await until(() => expect(life.said().at(-1)).toBe('Waiting for 23h53m0s to reboot.'));

    expect([life.reboots(), await holders()]).toEqual([0, []]);
  });
});
