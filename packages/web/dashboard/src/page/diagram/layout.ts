// Lays out the cluster diagram, with the central nodes on a ring and the workers outside it. Does no I/O.

export type Point = { readonly x: number; readonly y: number };

type Layout = {
  readonly height: number;
  readonly positions: ReadonlyMap<string, Point>;
};

/** The size of a central node in pixels, including its two lines of text. */
const centralCell = { width: 132, height: 116 };
/** The size of a worker in pixels, including its one line of text. */
const workerCell = { width: 84, height: 72 };
const topMargin = 48;
/**
 * On a wide page, up to this many workers are placed beside the ring. Otherwise, all of them go in
 * rows below it.
 */
const sideWorkersMax = 4;

export function computeLayout(
  central: readonly string[],
  workers: readonly string[],
  width: number,
): Layout {
  const ring = layOutRing(central, width);
  const requiredHalfWidth = ring.rx + centralCell.width / 2 + workerCell.width;
  if (workers.length > 0 && workers.length <= sideWorkersMax && width / 2 > requiredHalfWidth) {
    const x = Math.min(width / 2 - workerCell.width / 2, ring.rx + centralCell.width);
    return {
      height: ring.bottom,
      positions: new Map([...ring.positions, ...placeBesideRing(workers, ring, width, x)]),
    };
  }
  const columns = Math.max(1, Math.floor(width / workerCell.width));
  const rows = Math.ceil(workers.length / columns);
  // Balance the rows, instead of filling them and leaving a short last row.
  const perRow = Math.ceil(workers.length / Math.max(1, rows));
  const workerPositions = workers.map((name, index) => {
    const row = Math.floor(index / perRow);
    const rowLength = Math.min(perRow, workers.length - row * perRow);
    const step = Math.min(width / rowLength, rows === 1 ? 160 : workerCell.width);
    const x = Math.round(width / 2 + ((index % perRow) - (rowLength - 1) / 2) * step);
    const y = Math.round(ring.bottom + workerCell.height * (row + 0.4));
    return [name, { x, y }] as const;
  });
  return {
    height: Math.round(ring.bottom + rows * workerCell.height),
    positions: new Map([...ring.positions, ...workerPositions]),
  };
}

type Ring = {
  readonly rx: number;
  readonly centerY: number;
  /** The y coordinate at which the lowest label ends. */
  readonly bottom: number;
  readonly positions: readonly (readonly [string, Point])[];
};

/** Places the nodes on an ellipse. The ellipse widens to fit them up to the page width, and then gets taller. */
function layOutRing(names: readonly string[], width: number): Ring {
  const count = names.length;
  const requiredDiameter = (count * centralCell.width) / Math.PI;
  const rx =
    count === 1
      ? 0
      : Math.min((width - centralCell.width) / 2, Math.max(190, requiredDiameter / 1.2));
  const ry = count === 1 ? 0 : Math.max(112, (requiredDiameter * requiredDiameter) / (3.4 * rx));
  const centerY = topMargin + ry;
  const positions = names.map((name, index) => {
    const angle = (index / count) * 2 * Math.PI - Math.PI / 2;
    const x = Math.round(width / 2 + rx * Math.cos(angle));
    return [name, { x, y: Math.round(centerY + ry * Math.sin(angle)) }] as const;
  });
  const lowestY = Math.max(topMargin, ...positions.map(([, { y }]) => y));
  return { rx, centerY, bottom: lowestY + centralCell.height - topMargin + 8, positions };
}

function placeBesideRing(
  workers: readonly string[],
  { centerY }: Ring,
  width: number,
  distance: number,
): readonly (readonly [string, Point])[] {
  return workers.map((name, index) => {
    const isLeft = index % 2 === 0;
    const columnLength = Math.ceil((workers.length - (isLeft ? 0 : 1)) / 2);
    const row = Math.floor(index / 2) - (columnLength - 1) / 2;
    const x = Math.round(width / 2 + (isLeft ? -distance : distance));
    return [name, { x, y: Math.round(centerY + row * 2 * workerCell.height) }] as const;
  });
}
