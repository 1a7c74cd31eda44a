// Decides where the image of each service comes from: a build, a pull, or the host as it is. Does no I/O.
import { countReplicas, getDefaultName, listServices } from './config.js';
import type { ComposeConfig, Service } from './config.js';

export type ImageSource = {
  /** The service for which Compose builds or pulls the image. */
  readonly service: string;
  readonly image: string;
  readonly platform: string | undefined;
};

export type ImageSources = {
  /** The image of each service that has a container, by the service's name. */
  readonly byService: ReadonlyMap<string, ImageSource & { readonly isBuilt: boolean }>;
  readonly pulls: readonly (ImageSource & { readonly isForced: boolean })[];
  readonly builds: readonly ImageSource[];
};

type Entry = readonly [name: string, service: Service];

export function planImageSources(config: ComposeConfig): ImageSources {
  const running = listServices(config);
  // A service without replicas may provide the base image of another service.
  const idle = Object.entries(config.services ?? {}).filter(([, s]) => countReplicas(s) === 0);
  const builders = [...running, ...idle].filter(([, { build }]) => build !== undefined);
  const toSource = ([service, { platform }]: Entry): ImageSource => ({
    service,
    image: getImageName(config, service),
    platform,
  });
  // Services with equal builds run one image, so that a check sees them as one group.
  const findOrigin = (entry: Entry): Entry =>
    builders.find((other) => identify(other) === identify(entry)) ?? entry;
  const getName = (entry: Entry): string => normalizeName(toSource(entry).image);
  const isBuilt = (entry: Entry): boolean => builders.map(getName).includes(getName(entry));
  // If all builds are equal, one is enough, unless a service runs the image of another one by its name.
  const isReferable =
    new Set(builders.map(identify)).size > 1 ||
    running.some((entry) => entry[1].build === undefined && isBuilt(entry));
  const needed = isReferable ? builders : builders.slice(0, 1);
  const pulled = running.filter((entry) => !isBuilt(entry) && entry[1].pull_policy !== 'never');
  return {
    byService: new Map(
      running.map((entry) => {
        const origin = entry[1].image === undefined ? findOrigin(entry) : entry;
        return [entry[0], { ...toSource(origin), isBuilt: isBuilt(entry) }];
      }),
    ),
    pulls: keepFirst(
      pulled.map((entry) => ({ ...toSource(entry), isForced: entry[1].pull_policy === 'always' })),
      ({ image, platform, isForced }) => `${image} ${platform} ${isForced}`,
    ),
    builds: keepFirst(sortByLinks(needed).map(toSource), ({ image }) => normalizeName(image)),
  };
}

export function getImageName(config: ComposeConfig, service: string): string {
  return config.services?.[service]?.image ?? getDefaultName(config, service);
}

export function normalizeName(image: string): string {
  return image.replace(/^docker\.io\/(library\/)?/, '').replace(/:latest$/, '');
}

/**
 * An image is built only once, because parallel builds of one name can fail. Compose orders builds by `depends_on`, so
 * the services that take part in that order come first.
 */
function sortByLinks(builders: readonly Entry[]): readonly Entry[] {
  const dependsOn = ([, service]: Entry, [name]: Entry): boolean =>
    service.depends_on?.[name] !== undefined;
  const countLinks = (entry: Entry): number =>
    builders
      .filter((other) => identify(other) !== identify(entry))
      .filter((other) => dependsOn(entry, other) || dependsOn(other, entry)).length;
  return builders.toSorted((a, b) => countLinks(b) - countLinks(a));
}

/** Equal for services that have the same image. */
function identify([, { image, build, platform }]: Entry): string {
  return image === undefined ? JSON.stringify([build, platform]) : normalizeName(image);
}

function keepFirst<T>(items: readonly T[], getKey: (item: T) => string): readonly T[] {
  return items.filter(
    (item, i) => items.findIndex((other) => getKey(other) === getKey(item)) === i,
  );
}
