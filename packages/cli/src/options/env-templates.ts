// The values of `--env NAME=TEMPLATE`: a project's own variables for the address of etcd.
import { shellQuote } from '@corral/kit';
import { UsageError } from '../render/error.js';

export type EnvTemplate = { readonly name: string; readonly template: string };

const placeholders = ['urls', 'url', 'host', 'port'] as const;
type Placeholder = (typeof placeholders)[number];

/** Other braces, such as those of JSON, are text. */
const placeholderPattern = /\{([A-Za-z_][\w-]*)\}/g;

/** Throws UsageError. */
export function readEnvTemplates(list: readonly string[] = []): readonly EnvTemplate[] {
  return list.map((text) => {
    const refusal = (why: string): Error => new UsageError(`--env ${shellQuote(text)}: ${why}`);
    const [, name, template] = /^([^=]+)=([^]*)$/.exec(text) ?? [];
    if (name === undefined || template === undefined) {
      throw refusal("expected NAME=TEMPLATE, such as 'ETCD_ADDRESS={host}:{port}'");
    }
    if (!/^[A-Za-z_]\w*$/.test(name)) {
      throw refusal(
        'a variable name may contain only letters, digits and _, and must not start with a digit',
      );
    }
    const unknown = placeholdersIn(template).find((one) => !isPlaceholder(one));
    if (unknown !== undefined) {
      throw refusal(`{${unknown}} is not a placeholder. Use {urls}, {url}, {host} or {port}`);
    }
    return { name, template };
  });
}

export function hasAddress({ template }: EnvTemplate): boolean {
  return placeholdersIn(template).length > 0;
}

/** Such templates need a port that leads to a living member. */
export function needSingleAddress(templates: readonly EnvTemplate[]): boolean {
  return templates.some(({ template }) => placeholdersIn(template).some((one) => one !== 'urls'));
}

/** The tests would connect to that host at a port of their own choice, where somebody else may listen. */
export function lacksPort(templates: readonly EnvTemplate[]): boolean {
  const used = templates.flatMap(({ template }) => placeholdersIn(template));
  return used.includes('host') && !used.includes('port');
}

/** `urls` are comma-separated. `port` is that of the single address, which has their scheme. */
export function fillTemplates(
  templates: readonly EnvTemplate[],
  urls: string,
  port: number | undefined,
): Readonly<Record<string, string>> {
  const host = '127.0.0.1';
  const url = `${urls.startsWith('https:') ? 'https' : 'http'}://${host}:${port}`;
  const values = { urls, url, host, port: String(port) };
  return Object.fromEntries(
    templates.map(({ name, template }) => [
      name,
      template.replace(placeholderPattern, (_, one: Placeholder) => values[one]),
    ]),
  );
}

function placeholdersIn(template: string): readonly string[] {
  return [...template.matchAll(placeholderPattern)].map(([, name = '']) => name);
}

function isPlaceholder(name: string): boolean {
  return placeholders.some((one) => one === name);
}
