package io.elastickv.redis.internal.server;

/** Why a client is not let in, and what the operator can do about it. */
enum Refusal {
    WRONG_PASSWORD("it failed to authenticate", "Check its user name and password.");

    final String why;
    final String advice;

    Refusal(String why, String advice) {
        this.why = why;
        this.advice = advice;
    }
}
