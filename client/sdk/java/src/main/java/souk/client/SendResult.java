// SPDX-License-Identifier: Apache-2.0
package souk.client;

/**
 * How many updates of one send had which result. Unverified updates were processed once, but the
 * acknowledgement was lost, so a rejection would not be reported.
 */
public record SendResult(long applied, long duplicates, long superseded, long skipped, long unverified) {}
