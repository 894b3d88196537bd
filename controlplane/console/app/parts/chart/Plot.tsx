import { type ReactNode, useEffect, useRef, useState } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { ChartData } from "./data";
import { plotOptions } from "./options";

interface Props {
  data: ChartData;
  /** Gets the index of the point under the pointer. It must be the same function in each render. */
  onHover: (index: number | undefined) => void;
}

/** The canvas of a chart. It fills its parent. */
export function Plot({ data: { series, measure, shape, isUtc, points, range }, onHover }: Props): ReactNode {
  const container = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  const seriesCount = series.length;
  const [from, to] = range;

  useEffect(() => {
    const element = container.current;
    if (!element) return;
    const size = (): { width: number; height: number } => ({
      width: element.clientWidth,
      height: element.clientHeight,
    });
    const options = plotOptions({ measure, shape, isUtc, seriesCount }, onHover);
    const created = new uPlot({ ...options, ...size() }, undefined, element);
    const resizes = new ResizeObserver(() => created.setSize(size()));
    const theme = matchMedia("(prefers-color-scheme: dark)");
    const redraw = (): void => created.redraw(false);
    // Bars keep their colour until their paths are built again.
    const recolor = (): void => created.redraw(true);
    resizes.observe(element);
    theme.addEventListener("change", recolor);
    document.fonts.addEventListener("loadingdone", redraw);
    setPlot(created);
    return () => {
      resizes.disconnect();
      theme.removeEventListener("change", recolor);
      document.fonts.removeEventListener("loadingdone", redraw);
      created.destroy();
    };
  }, [measure, shape, isUtc, seriesCount, onHover]);

  useEffect(() => {
    plot?.batch(() => {
      const columns = plot.series.slice(1).map((_, index) => points.map(({ values }) => values[index] ?? null));
      plot.setData([points.map(({ at }) => at), ...columns], false);
      plot.setScale("x", { min: from, max: to });
    });
  }, [plot, points, from, to]);

  return <div ref={container} className="absolute inset-0 overflow-hidden [&_.u-cursor-x]:border-control!" />;
}
