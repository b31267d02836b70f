package dev.grapevine.figures;

import dev.grapevine.sim.epidemic.Epidemic;
import dev.grapevine.sim.epidemic.Exchange;
import dev.grapevine.sim.epidemic.PropagationTree;
import java.awt.BasicStroke;
import java.awt.Color;
import java.awt.Font;
import java.awt.Graphics2D;
import java.awt.RenderingHints;
import java.awt.geom.Ellipse2D;
import java.awt.geom.Line2D;
import java.awt.geom.Point2D;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import javax.imageio.ImageIO;

/** Draws one simulated push-pull epidemic, with a panel for each round. */
final class RumorPicture {
    private static final int NODES = 100;
    private static final int PANEL = 300; // pixels
    private static final int CAPTION = 76;
    private static final double GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));
    private static final Color UNINFORMED = new Color(0xD0D4DA);
    private static final Color INFORMED = new Color(0x0072B2);
    private static final Color NEW = new Color(0xD55E00);
    private static final Color DELIVERY = new Color(0x70D55E00, true);

    private final int[] nodes;
    private final int[] senders;
    private final double[] rounds;

    private RumorPicture(PropagationTree tree) {
        nodes = tree.node();
        senders = tree.parent();
        rounds = tree.at();
    }

    static void write(Path file) throws IOException {
        PropagationTree tree = PropagationTree.of(Epidemic.of(NODES, Exchange.PUSH_PULL, 1), NODES, 1);
        ImageIO.write(new RumorPicture(tree).draw(), "png", file.toFile());
    }

    private BufferedImage draw() {
        int last = (int) Arrays.stream(rounds).max().orElseThrow();
        BufferedImage image = new BufferedImage(last * PANEL, PANEL + CAPTION, BufferedImage.TYPE_INT_RGB);
        Graphics2D graphics = image.createGraphics();
        graphics.setRenderingHint(RenderingHints.KEY_ANTIALIASING, RenderingHints.VALUE_ANTIALIAS_ON);
        graphics.setBackground(Color.WHITE);
        graphics.clearRect(0, 0, image.getWidth(), image.getHeight());
        graphics.setFont(new Font(Font.SANS_SERIF, Font.PLAIN, 26));
        graphics.setStroke(new BasicStroke(2));
        for (int round = 1; round <= last; round++) {
            drawPanel(graphics, round);
            graphics.translate(PANEL, 0);
        }
        graphics.dispose();
        return image;
    }

    private void drawPanel(Graphics2D graphics, int round) {
        Color[] colors = new Color[NODES];
        Arrays.fill(colors, UNINFORMED);
        int informed = 0;
        graphics.setColor(DELIVERY);
        for (int i = 0; i < nodes.length; i++) {
            if (rounds[i] > round) continue;
            informed++;
            colors[nodes[i]] = rounds[i] == round ? NEW : INFORMED;
            if (rounds[i] == round) graphics.draw(new Line2D.Double(position(senders[i]), position(nodes[i])));
        }
        for (int node = 0; node < NODES; node++) {
            Point2D center = position(node);
            graphics.setColor(colors[node]);
            graphics.fill(new Ellipse2D.Double(center.getX() - 7, center.getY() - 7, 14, 14));
        }
        graphics.setColor(Color.DARK_GRAY);
        drawCentered(graphics, "round " + round, PANEL + 24);
        drawCentered(graphics, informed + " of " + NODES + " know", PANEL + 58);
    }

    private static void drawCentered(Graphics2D graphics, String text, int y) {
        graphics.drawString(text, (PANEL - graphics.getFontMetrics().stringWidth(text)) / 2, y);
    }

    /** Spreads the nodes evenly over a disc, like the seeds of a sunflower. */
    private static Point2D position(int node) {
        double radius = 0.44 * PANEL * Math.sqrt((node + 0.5) / NODES);
        double angle = node * GOLDEN_ANGLE;
        return new Point2D.Double(PANEL / 2.0 + radius * Math.cos(angle), PANEL / 2.0 + radius * Math.sin(angle));
    }
}
