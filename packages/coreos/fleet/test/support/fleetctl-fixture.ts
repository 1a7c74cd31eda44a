// A fixture for fleetctl tests, with a one-machine cluster, its API and a directory for unit files.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import { createFleetApi } from '../../src/api/server.js';
import type { FleetApiOptions } from '../../src/api/server.js';
import type { Io } from '../../src/fleetctl/cli/context.js';
import type { Machine, TargetState } from '../../src/model/snapshot.js';
import { TestAgent } from './agent.js';
import { TestApi } from './api.js';
import { TestCluster } from './cluster.js';
import { fastClock, fleetctl } from './fleetctl.js';
import type { RunResult } from './fleetctl.js';

export class FleetctlFixture {
  readonly cluster: TestCluster;
  readonly agent: TestAgent;
  readonly api: TestApi;
  readonly dir = mkdtempSync(join(tmpdir(), 'corral-fleetctl-'));

  private constructor(cluster: TestCluster, agent: TestAgent, api: TestApi) {
    this.cluster = cluster;
    this.agent = agent;
    this.api = api;
  }

  static async start(
    etcd: EtcdClient,
    overrides: Partial<FleetApiOptions & Pick<Machine, 'id' | 'publicIp' | 'metadata'>> = {},
  ): Promise<FleetctlFixture> {
    const { id = 'm1', publicIp = '10.0.0.3', metadata, ...apiOverrides } = overrides;
    const cluster = new TestCluster(etcd);
    const { registry, log } = cluster;
    const options = {
      registry,
      clock: systemClock,
      logger: log,
      version: '1.0.0',
      ...apiOverrides,
    };
    const api = await TestApi.start(createFleetApi(options));
    const agent = new TestAgent(cluster, id, fastClock);
    await cluster.addMachine(id, { publicIp, ...(metadata && { metadata }) });
    agent.start();
    return new FleetctlFixture(cluster, agent, api);
  }

  /**
   * Runs a fleetctl command line against the fixture's API. Arguments that start with "./" refer to
   * files in `dir`.
   */
  run(line: string, io: Partial<Io> = {}): Promise<RunResult> {
    const args = line.split(' ').map((arg) => arg.replace(/^\.\//, `${this.dir}/`));
    return fleetctl(['--endpoint', `unix://${this.api.socket}`, ...args], io);
  }

  writeUnit(name: string, command: string, extraLines = ''): void {
    writeFileSync(join(this.dir, name), `[Service]\nExecStart=${command}\n${extraLines}`);
  }

  async textOf(unit: string): Promise<string | undefined> {
    return (await this.cluster.registry.snapshot()).jobs.get(unit)?.file.text;
  }

  async targetStateOf(unit: string): Promise<TargetState | undefined> {
    return (await this.cluster.registry.snapshot()).jobs.get(unit)?.targetState;
  }

  async close(): Promise<void> {
    await this.agent.stop();
    await this.api.close();
    rmSync(this.dir, { recursive: true, force: true });
  }
}
