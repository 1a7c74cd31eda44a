// A client of the web proxies of examples/production, which records every response. It runs on a node,
// because the host may have no route to the proxies.
import { errorMessage } from '@corral/kit';
import type { Cluster } from 'corral/vitest';
import { pollNodes } from '../../../support/helpers.js';
import { runScript } from './machines.js';

/** Sends one request after another to each proxy, without retries, and prints the proxy's name and the page. */
const visitorProgram = `
for (const [proxy, address] of process.argv.slice(2).map((arg) => arg.split('='))) {
  const visit = () => fetch('http://' + address + ':8000/', { signal: AbortSignal.timeout(20000) })
    .then((response) => response.text())
    .catch((error) => String(error.cause ?? error))
    .then((page) => { console.log(proxy, page.trim()); setTimeout(visit, 200); });
  visit();
}`;
const visitorLog = '/run/visitor.log';

type Visit = { readonly proxy: string; readonly page: string };

export class Visitor {
  readonly #cluster: Cluster;
  readonly #node: string;
  #visits: readonly Visit[] = [];
  #reliableProxies: readonly string[] = [];

  private constructor(cluster: Cluster, node: string) {
    this.#cluster = cluster;
    this.#node = node;
  }

  static async start(cluster: Cluster, node: string, proxies: readonly string[]): Promise<Visitor> {
    const nodes = await cluster.resolveAll(proxies.join());
    const args = nodes.map(({ name, address }) => `${name}=${address}`).join(' ');
    const script = `touch ${visitorLog}; cat >/run/visitor.cjs <<'END'${visitorProgram}\nEND
      systemd-run --property StandardOutput=append:${visitorLog} node /run/visitor.cjs ${args}`;
    await runScript(cluster, node, script);
    return new Visitor(cluster, node);
  }

  /** From the end of the last wait on, a failed request to one of these proxies fails the next wait. */
  expectNoFailuresFrom(proxies: readonly string[]): void {
    this.#reliableProxies = proxies;
  }

  /** Waits until each proxy has returned `count` more pages for each pattern. */
  async waitForPages(
    proxies: readonly string[],
    patterns: readonly RegExp[],
    count = 1,
  ): Promise<void> {
    await this.#readVisits();
    const start = this.#visits.length;
    const check = async (): Promise<true | undefined> => {
      await this.#readVisits();
      const visits = this.#visits.slice(start);
      const hasPages = (name: string, pattern: RegExp): boolean =>
        visits.filter(({ proxy, page }) => proxy === name && pattern.test(page)).length >= count;
      return (
        proxies.every((name) => patterns.every((pattern) => hasPages(name, pattern))) || undefined
      );
    };
    const description = `the web pages ${patterns.join(' and ')} from ${proxies.join(', ')}`;
    await pollNodes(description, check, 90_000).catch((error: unknown) => {
      const lastVisits = this.#visits.slice(-9).map(({ proxy, page }) => `\n  ${proxy}: ${page}`);
      throw new Error(`${errorMessage(error)}; the last pages:${lastVisits.join('')}`);
    });
  }

  async #readVisits(): Promise<void> {
    const script = `tail -n +${this.#visits.length + 1} ${visitorLog}`;
    const text = await runScript(this.#cluster, this.#node, script);
    const visits = [...text.matchAll(/^(\S+) ?(.*)$/gm)].map(([, proxy = '', page = '']) => ({
      proxy,
      page,
    }));
    this.#visits = [...this.#visits, ...visits];
    const failures = visits.filter(
      ({ proxy, page }) => this.#reliableProxies.includes(proxy) && !page.startsWith('web '),
    );
    const reasons = new Set(failures.map(({ proxy, page }) => `${proxy} (${page})`));
    if (reasons.size > 0)
      throw new Error(`the web service was unreachable via ${[...reasons].join(', ')}`);
  }
}
