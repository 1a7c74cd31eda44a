// Tests which fields and methods the contract records.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { listMembers } from './members.js';
import type { MembersByPath } from './members.js';

function list(source: string, releasedPaths: readonly string[] = []): MembersByPath {
  const dir = mkdtempSync(join(tmpdir(), 'corral-members-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const file = join(dir, 'index.ts');
  writeFileSync(file, source);
  return listMembers(dir, { lib: file }, releasedPaths);
}

it("lists a class's public members, and the fields of their parameters and results", () => {
  const source = `export declare class Cluster extends Error {
    #secret: string;
    private hidden: string;
    private constructor(parts: { daemon: string });
    static up(options?: { central: number }): Promise<Cluster>;
    nodes(): Promise<readonly { role: string }[]>;
    [Symbol.iterator](): void;
  }`;

  expect(list(source)).toEqual({
    'lib: Cluster': ['nodes', '@iterator'],
    'lib: Cluster.nodes()': ['role'],
    'lib: typeof Cluster': ['up'],
    'lib: typeof Cluster.up(0)': ['central'],
  });
});

it('lists the fields of each variant of a union', () => {
  expect(list("export type Fault = { kind: 'kill'; node: string } | { kind: 'cut' };")).toEqual({
    'lib: Fault': ['kind', 'node'],
    'lib: Fault[cut]': ['kind'],
    'lib: Fault[kill]': ['kind', 'node'],
  });
});

it('follows a released path to a type that now has a shorter one', () => {
  const source = 'export type Node = { disk: { size: 1 } }; export type Status = { node: Node };';
  const path = 'lib: Status.node.disk';

  expect(list(source)[path]).toBeUndefined();
  expect(list(source, [path])[path]).toEqual(['size']);
});
