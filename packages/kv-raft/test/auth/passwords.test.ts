// Which passwords are passed to bcrypt, and which results are cached.
import { describe, expect, it } from 'vitest';
import { PasswordVerifier } from '../../src/auth/passwords.js';
import { FakeHasher, fakeHash } from '../support/api/fake-hasher.js';

function createFixture(): {
  hasher: FakeHasher;
  passwords: PasswordVerifier;
  bumpRevision: () => void;
} {
  const hasher = new FakeHasher();
  let revision = 1;
  return {
    hasher,
    passwords: new PasswordVerifier(hasher, () => revision),
    bumpRevision: () => void (revision += 1),
  };
}

const bob = { name: 'bob', password: 'pw' };

describe('PasswordVerifier', () => {
  it('caches a correct password', async () => {
    const { hasher, passwords } = createFixture();

    const verdicts = [
      await passwords.verify(bob, fakeHash('pw')),
      await passwords.verify(bob, fakeHash('pw')),
    ];

    expect(verdicts).toEqual(['right', 'right']);
    expect(hasher.passwords).toEqual(['pw']);
  });

  it('never caches a wrong password', async () => {
    const { hasher, passwords } = createFixture();
    await passwords.verify(bob, fakeHash('pw'));
    const guess = { name: 'bob', password: 'guess' };

    const verdicts = [
      await passwords.verify(guess, fakeHash('pw')),
      await passwords.verify(guess, fakeHash('pw')),
    ];

    expect(verdicts).toEqual(['wrong', 'wrong']);
    expect(hasher.passwords).toEqual(['pw', 'guess', 'guess']);
  });

  it('verifies again after any change to users or roles', async () => {
    const { hasher, passwords, bumpRevision } = createFixture();
    await passwords.verify(bob, fakeHash('pw'));

    bumpRevision();
    await passwords.verify(bob, fakeHash('pw'));

    expect(hasher.passwords).toEqual(['pw', 'pw']);
  });

  it('does not cache a password if the auth data changed during its verification', async () => {
    const { hasher, passwords, bumpRevision } = createFixture();
    hasher.hold();
    const running = passwords.verify(bob, fakeHash('pw'));
    bumpRevision();
    const other = passwords.verify({ name: 'eve', password: 'other' }, fakeHash('other'));
    hasher.release();

    const verdicts = await Promise.all([running, other]);
    await passwords.verify(bob, fakeHash('pw'));

    expect(verdicts).toEqual(['right', 'right']);
    expect(hasher.passwords).toEqual(['pw', 'other', 'pw']);
  });

  it('does not apply a cached result to another user or hash', async () => {
    const { passwords } = createFixture();
    await passwords.verify(bob, fakeHash('pw'));

    const other = await passwords.verify({ name: 'eve', password: 'pw' }, fakeHash('other'));
    const changed = await passwords.verify(bob, fakeHash('new'));
    const shifted = await passwords.verify({ name: 'bobp', password: 'w' }, fakeHash('pw'));

    expect([other, changed, shifted]).toEqual(['wrong', 'wrong', 'wrong']);
  });

  it('shares one verification among concurrent identical requests', async () => {
    const { hasher, passwords } = createFixture();
    hasher.hold();

    const verifications = Array.from({ length: 20 }, () => passwords.verify(bob, fakeHash('pw')));
    hasher.release();

    expect(new Set(await Promise.all(verifications))).toEqual(new Set(['right']));
    expect(hasher.passwords).toEqual(['pw']);
  });

  it('runs bcrypt even for a nonexistent user, and rejects the password', async () => {
    const { hasher, passwords } = createFixture();

    const verdict = await passwords.verify({ name: 'none', password: '.' }, undefined);
    const noHash = await passwords.verify(bob, 'pw');

    expect([verdict, noHash]).toEqual(['wrong', 'wrong']);
    expect(hasher.passwords).toEqual(['.', 'pw']);
  });

  it('rejects a password over 72 bytes without running bcrypt', async () => {
    const { hasher, passwords } = createFixture();
    const longestPassword = 'é'.repeat(36);

    const atLimit = await passwords.verify(
      { name: 'bob', password: longestPassword },
      fakeHash(longestPassword),
    );
    const overLimit = await passwords.verify(
      { name: 'bob', password: `${longestPassword}x` },
      fakeHash(`${longestPassword}x`),
    );

    expect([atLimit, overLimit]).toEqual(['right', 'wrong']);
    expect(hasher.passwords).toEqual([longestPassword]);
  });

  it('reports busy when the hasher is overloaded', async () => {
    const { hasher, passwords } = createFixture();
    hasher.result = undefined;

    const busy = await passwords.verify(bob, fakeHash('pw'));
    hasher.result = 'hash';
    const later = await passwords.verify(bob, fakeHash('pw'));

    expect([busy, later]).toEqual(['busy', 'right']);
  });

  it('limits pending guesses per user, so that other users get through', async () => {
    const { passwords } = createFixture();
    const guesses = Array.from({ length: 20 }, (_, i) => ({ name: 'bob', password: `guess${i}` }));
    const unknownUsers = guesses.map(({ password }, i) => ({ name: `nobody${i}`, password }));

    const verifications = [
      ...guesses.map((guess) => passwords.verify(guess, fakeHash('pw'))),
      ...unknownUsers.map((unknownUser) => passwords.verify(unknownUser, undefined)),
      passwords.verify({ name: 'root', password: 'pw' }, fakeHash('pw')),
    ];
    const verdicts = await Promise.all(verifications);
    const later = await passwords.verify(bob, fakeHash('pw'));

    const count = (expected: string, list: readonly string[]): number =>
      list.filter((verdict) => verdict === expected).length;
    expect(count('wrong', verdicts.slice(0, 20))).toBe(8);
    expect(count('wrong', verdicts.slice(20, 40))).toBe(8);
    expect(count('busy', verdicts)).toBe(24);
    expect([verdicts.at(-1), later]).toEqual(['right', 'right']);
  });

  it('verifies a password from another address without waiting for a flood of guesses', async () => {
    const { hasher, passwords } = createFixture();
    hasher.hold();
    const flood = Array.from({ length: 100 }, (_, i) => {
      const guess = { name: `user${i % 20}`, password: `guess${i}` };
      return passwords.verify(guess, fakeHash('pw'), `10.0.0.${i % 3}`);
    });

    const legitimate = passwords.verify(bob, fakeHash('pw'), '10.9.9.9');
    hasher.release();

    expect(await legitimate).toBe('right');
    expect(hasher.passwords.indexOf('pw')).toBeLessThan(62);
    const verdicts = await Promise.all(flood);
    expect(verdicts.filter((verdict) => verdict === 'wrong').length).toBeLessThan(50);
  });

  it('evicts a cached password after 4096 newer ones', async () => {
    const { hasher, passwords } = createFixture();
    await passwords.verify(bob, fakeHash('pw'));

    for (let i = 0; i < 4096; i += 1) {
      await passwords.verify({ name: `u${i}`, password: 'pw' }, fakeHash('pw'));
    }
    hasher.passwords.length = 0;
    await passwords.verify({ name: 'u4095', password: 'pw' }, fakeHash('pw'));
    await passwords.verify(bob, fakeHash('pw'));

    expect(hasher.passwords).toEqual(['pw']);
  });
});
