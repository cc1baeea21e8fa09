package io.elastickv.samples.spring;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import java.util.Optional;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;

/** Takes the inventory once a minute. Every instance schedules the job, and ShedLock lets only one instance run it. */
@Service
public class Inventory {

    /** The result of an inventory, with the name of the instance that took it. */
    public record Report(long items, String takenBy) {}

    private final Warehouse warehouse;
    private final DistributedMap<String, Report> reports;
    private final String instance;

    Inventory(ElastickvNode node, Warehouse warehouse) {
        this.warehouse = warehouse;
        this.reports = node.map("reports", Codecs.utf8(), Codecs.json(Report.class));
        this.instance = node.name();
    }

    /** Counts the stock and stores the result. */
    @Scheduled(cron = "${shop.inventory-cron:0 * * * * *}")
    @SchedulerLock(name = "inventory", lockAtLeastFor = "${shop.inventory-pause:30s}")
    public void take() {
        reports.put("latest", new Report(warehouse.countAll(), instance));
    }

    /** Returns the result of the latest inventory. */
    public Optional<Report> latest() {
        return reports.get("latest");
    }
}
