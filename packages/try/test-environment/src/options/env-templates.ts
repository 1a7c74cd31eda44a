// Parses `--env NAME=TEMPLATE`, which passes etcd's address in a variable that the user's project
// already reads.
import { UsageError, shellQuote } from '@corral/kit';

export type EnvTemplate = { readonly name: string; readonly template: string };

const placeholders = ['urls', 'url', 'host', 'port'] as const;
type Placeholder = (typeof placeholders)[number];

/** Matches `{name}`. Other braces, such as those in JSON, are literal text. */
const placeholderPattern = /\{([A-Za-z_][\w-]*)\}/g;

/** Parses the values of `--env`. Throws UsageError for an invalid name or an unknown placeholder. */
export function readEnvTemplates(list: readonly string[] = []): readonly EnvTemplate[] {
  return list.map((text) => {
    const usageError = (reason: string): Error =>
      new UsageError(`--env ${shellQuote(text)}: ${reason}`);
    const [, name, template] = /^([^=]+)=([^]*)$/.exec(text) ?? [];
    if (name === undefined || template === undefined) {
      throw usageError("expected NAME=TEMPLATE, such as 'ETCD_ADDRESS={host}:{port}'");
    }
    if (!/^[A-Za-z_]\w*$/.test(name)) {
      throw usageError(
        'a variable name may contain only letters, digits and _, and must not start with a digit',
      );
    }
    const unknown = findPlaceholders(template).find((placeholder) => !isPlaceholder(placeholder));
    if (unknown !== undefined) {
      throw usageError(`{${unknown}} is not a placeholder. Use {urls}, {url}, {host} or {port}`);
    }
    return { name, template };
  });
}

export function hasAddress({ template }: EnvTemplate): boolean {
  return findPlaceholders(template).length > 0;
}

/**
 * Whether a template uses `{url}`, `{host}` or `{port}`. These placeholders describe a single address, so they
 * need a local port that forwards to a live member.
 */
export function needsSingleAddress(templates: readonly EnvTemplate[]): boolean {
  return templates.some(({ template }) =>
    findPlaceholders(template).some((placeholder) => placeholder !== 'urls'),
  );
}

/**
 * Whether the templates use `{host}` but not `{port}`. The tests would then connect to their own default port,
 * where another program may be listening.
 */
export function lacksPort(templates: readonly EnvTemplate[]): boolean {
  const usedPlaceholders = templates.flatMap(({ template }) => findPlaceholders(template));
  return usedPlaceholders.includes('host') && !usedPlaceholders.includes('port');
}

/**
 * Returns the variables with their placeholders filled in. `urls` is the comma-separated list of member URLs.
 * `port` is the localhost port for `{url}` and `{port}`.
 */
export function fillTemplates(
  templates: readonly EnvTemplate[],
  urls: string,
  port: number | undefined,
): Readonly<Record<string, string>> {
  // The member URLs use `localhost` if the TLS certificate is not valid for 127.0.0.1. Use the same host here.
  const host = urls.startsWith('https://localhost:') ? 'localhost' : '127.0.0.1';
  const url = `${urls.startsWith('https:') ? 'https' : 'http'}://${host}:${port}`;
  const values = { urls, url, host, port: String(port) };
  return Object.fromEntries(
    templates.map(({ name, template }) => [
      name,
      template.replace(placeholderPattern, (_, placeholder: Placeholder) => values[placeholder]),
    ]),
  );
}

function findPlaceholders(template: string): readonly string[] {
  return [...template.matchAll(placeholderPattern)].map(([, name = '']) => name);
}

function isPlaceholder(name: string): boolean {
  return placeholders.some((placeholder) => placeholder === name);
}
