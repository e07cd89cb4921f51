using KvStore.Backups.Restore;
using KvStore.Cli.Backups.Restore;

namespace KvStore.Cli.Backups;

public sealed class TimeTextSpec
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 23, 30, 0, TimeSpan.Zero);

    /// <summary>An hour ahead of UTC, and two from March 29 to October 25.</summary>
    private static readonly TimeZoneInfo Local = TimeZoneInfo.CreateCustomTimeZone(
        "Here", TimeSpan.FromHours(1), null, null, null,
        [
            TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
                DateTime.MinValue, DateTime.MaxValue.Date, TimeSpan.FromHours(1),
                TimeZoneInfo.TransitionTime.CreateFixedDateRule(DateTime.MinValue.AddHours(2), 3, 29),
                TimeZoneInfo.TransitionTime.CreateFixedDateRule(DateTime.MinValue.AddHours(3), 10, 25)),
        ]);

    [Theory]
    [InlineData("0:10", "23:10:00.000")]
    [InlineData("14:32:05 utc", "14:32:05.000")]
    [InlineData("Yesterday at 5pm", "16:00:00.000")]
    [InlineData("2026/1/31 2:32:05 PM", "13:32:05.000")]
    [InlineData("2026-01-31 14:32:05,25 -0530", "20:02:05.250")]
    [InlineData("2026-01-31 14:32 UTC+2", "12:32:00.000")]
    [InlineData("2026-01-31T14:32:05.1239876+00:00", "14:32:05.123")]
    [InlineData("2026-01-31T14:32:05.120Z", "14:32:05.120")]
    [InlineData("2026-01-31 14:32 Europe/Berlin", "13:32:00.000")]
    [InlineData("5pm America/Argentina/Buenos_Aires", "20:00:00.000")]
    [InlineData("5:00 America/Port-au-Prince", "10:00:00.000")]
    [InlineData("yesterday 23:00 Australia/Sydney", "12:00:00.000")]
    [InlineData("Sat Jan 31 14:32:05 UTC 2026", "14:32:05.000")]
    [InlineData("20260131-020000", "02:00:00.000")]
    [InlineData("@1769817601", "00:00:01.000")]
    [InlineData("1769817601234", "00:00:01.234")]
    [InlineData("a minute ago", "23:29:00.000")]
    [InlineData("1h30m ago", "22:00:00.000")]
    [InlineData("-90 seconds", "23:28:30.000")]
    public void A_time_is_read_in_its_zone_or_the_local_one(string text, string expected) =>
        Assert.Equal($"2026-01-31T{expected}Z", ExactTime.Text(TimeText.Parse(text, Now, Local)));

    [Theory]
    [InlineData("", "is not a time")]
    [InlineData("01/02/2026 14:00", "is not a time")]
    [InlineData("2026-01-31", "is not a time")]
    [InlineData("3 months ago", "is not a time")]
    [InlineData("14", "is not a valid time")]
    [InlineData("2026-02-30 14:00", "is not a valid time")]
    [InlineData("14:00 +25", "is not a valid time")]
    [InlineData("99999999999d ago", "is not a valid time")]
    [InlineData("14:00 IST", "unknown zone")]
    [InlineData("14:00 Europe/Atlantis", "unknown zone")]
    [InlineData("2025-10-26 02:30 Europe/Berlin", "clocks change in Europe/Berlin")]
    [InlineData("2025-03-29 02:30", "skipped or repeated")]
    [InlineData("2025-10-25 02:30", "skipped or repeated")]
    public void An_invalid_or_ambiguous_time_is_refused(string text, string why) => Assert.Contains(
        why, Assert.Throws<CliException>(() => TimeText.Parse(text, Now, Local)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("0:10", "2026-02-01 00:10:00 +01:00 (2026-01-31T23:10:00.000Z, 20 min 0 s ago)")]
    [InlineData("4:00 Asia/Kolkata", "2026-02-01 04:00:00 +05:30 (2026-01-31T22:30:00.000Z, 1 h 0 min ago)")]
    [InlineData("23:30:05.5Z", "2026-01-31 23:30:05.5 UTC (5 s from now)")]
    public void A_time_is_echoed_with_its_zone_and_age(string text, string expected) =>
        Assert.Equal(expected, TimeText.Describe(TimeText.Parse(text, Now, Local), Now));
}
