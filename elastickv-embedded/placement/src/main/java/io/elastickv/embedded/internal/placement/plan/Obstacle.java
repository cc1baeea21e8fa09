package io.elastickv.embedded.internal.placement.plan;

/** The reason why a rule cannot take an action. */
record Obstacle(String reason, boolean lacksMemory) {

    Obstacle(String reason) {
        this(reason, false);
    }

    static Obstacle noMemory(String shortage) {
        return new Obstacle("there is not enough free memory: " + shortage, true);
    }
}
