using Akka.Configuration;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

/// <summary>Settings as people write them.</summary>
public sealed class SettingValueParserSpec
{
    [Theory]
    [InlineData("on", true)]
    [InlineData("true", true)]
    [InlineData("yes", true)]
    [InlineData("True", true)]
    [InlineData("YES", true)]
    [InlineData("off", false)]
    [InlineData("false", false)]
    [InlineData("no", false)]
    [InlineData("Off", false)]
    public void A_flag_accepts_the_words_for_yes_and_no(string written, bool expected) =>
        Assert.Equal(expected, Reader(written).Flag("kv-store.x"));

    [Theory]
    [InlineData("10s", 10_000)]
    [InlineData("10 seconds", 10_000)]
    [InlineData("10 Seconds", 10_000)]
    [InlineData("10 sec", 10_000)]
    [InlineData("500 MS", 500)]
    [InlineData("500", 500)]
    [InlineData("1.5s", 1_500)]
    [InlineData("2m", 120_000)]
    [InlineData("2 min", 120_000)]
    [InlineData("1 hr", 3_600_000)]
    [InlineData("1H", 3_600_000)]
    [InlineData("1 day", 86_400_000)]
    public void A_duration_accepts_every_time_unit(string written, int milliseconds) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(milliseconds), Reader(written).Duration("kv-store.x", TimeSpan.Zero, TimeSpan.MaxValue));

    [Theory]
    [InlineData("64", 64)]
    [InlineData("64 b", 64)]
    [InlineData("64 Bytes", 64)]
    [InlineData("64kB", 64_000)]
    [InlineData("64KB", 64_000)]
    [InlineData("64K", 64 << 10)]
    [InlineData("64 KiB", 64 << 10)]
    [InlineData("64MB", 64_000_000)]
    [InlineData("64 mb", 64_000_000)]
    [InlineData("64M", 64 << 20)]
    [InlineData("64 MiB", 64 << 20)]
    [InlineData("64mib", 64 << 20)]
    [InlineData("1.5 GiB", 3L << 29)]
    public void A_size_accepts_every_size_unit(string written, long bytes) =>
        Assert.Equal(bytes, Reader(written).Bytes("kv-store.x", 0, long.MaxValue));

    [Theory]
    [InlineData("1")]
    [InlineData("maybe")]
    [InlineData("")]
    public void An_invalid_flag_is_reported_with_its_setting(string written) =>
        Named(written, reader => reader.Flag("kv-store.x"), "is not on or off");

    /// <summary>1M may be a minute, a month or a megabyte.</summary>
    [Theory]
    [InlineData("1M")]
    [InlineData("1m30s")]
    [InlineData("00:00:10")]
    [InlineData("1,5s")]
    [InlineData("soon")]
    [InlineData("")]
    public void An_invalid_or_excessive_duration_is_reported_with_its_setting(string written) =>
        Named(
            written, reader => reader.Duration("kv-store.x", TimeSpan.Zero, TimeSpan.MaxValue),
            "is not a duration (500ms, 5s, 10m, 2h, 1d)");

    [Theory]
    [InlineData("1,5 GiB")]
    [InlineData("64 MiBs")]
    [InlineData("10 seconds")]
    [InlineData("big")]
    public void An_invalid_size_is_reported_with_its_setting(string written) =>
        Named(written, reader => reader.Bytes("kv-store.x", 0, long.MaxValue), "is not a size (100 b, 64 KiB, 1 MiB, 2 GiB)");

    private static void Named<T>(string written, Func<SettingsReader, T> read, string mistake)
    {
        var reader = Reader(written);
        read(reader);
        Assert.Equal(
            $"kv-store.x: cannot be read: '{written}' {mistake}",
            Assert.Single(Assert.Throws<SettingsException>(reader.ThrowIfAny).Mistakes));
    }

    private static SettingsReader Reader(string written) => new(ConfigurationFactory.ParseString($"kv-store.x = \"{written}\""));
}
