package io.elastickv.benchmarks;

import io.elastickv.benchmarks.PeersMain.Store;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Draws the results of {@link PeersMain} as bars, with puts on the left, gets on the right, and one scale per load. */
final class PeersChart {

    private static final int PANEL_WIDTH = 430;
    private static final int LABEL_WIDTH = 130;
    private static final int LONGEST_BAR = 220;
    private static final int LINE = 20;

    private final Map<String, Map<Store, Double>> byLoad = new LinkedHashMap<>();

    void add(String load, Store store, double perSecond) {
        if (!load.contains("after") && store != Store.RELEASE) {
            byLoad.computeIfAbsent(load, unseen -> new LinkedHashMap<>()).put(store, perSecond);
        }
    }

    String toSvg() {
        StringBuilder panels = new StringBuilder();
        int[] heights = {LINE, LINE};
        byLoad.forEach((load, rates) -> {
            int column = load.contains("put") ? 0 : 1;
            panels.append(String.format(
                    Locale.ROOT,
                    "<g transform='translate(%d %d)'>%n%s</g>%n",
                    10 + column * PANEL_WIDTH,
                    heights[column],
                    panel(load, rates)));
            heights[column] += (rates.size() + 2) * LINE;
        });
        return String.format(
                Locale.ROOT,
                "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' font-family='sans-serif' font-size='13'>%n"
                        + "<rect width='100%%' height='100%%' fill='white'/>%n%s</svg>%n",
                2 * PANEL_WIDTH,
                Math.max(heights[0], heights[1]) - LINE,
                panels);
    }

    private static String panel(String load, Map<Store, Double> rates) {
        StringBuilder svg = new StringBuilder(String.format(
                Locale.ROOT, "<text font-weight='bold'>%s in flight, operations per second</text>%n", load));
        double most = Collections.max(rates.values());
        int y = 0;
        for (Map.Entry<Store, Double> rate : rates.entrySet()) {
            y += LINE;
            double length = LONGEST_BAR * rate.getValue() / most;
            String color = rate.getKey() == Store.ELASTICKV ? "#1f6feb" : "#b0b8c1";
            svg.append(String.format(Locale.ROOT, "<text y='%d'>%s</text>", y, rate.getKey().title))
                    .append(String.format(
                            Locale.ROOT,
                            "<rect x='%d' y='%d' width='%.0f' height='15' fill='%s'/>",
                            LABEL_WIDTH,
                            y - 12,
                            length,
                            color))
                    .append(String.format(
                            Locale.ROOT,
                            "<text x='%.0f' y='%d'>%,.0f</text>%n",
                            LABEL_WIDTH + length + 5,
                            y,
                            rate.getValue()));
        }
        return svg.toString();
    }
}
