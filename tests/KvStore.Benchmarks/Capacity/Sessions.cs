using System.Globalization;

namespace KvStore.Benchmarks.Capacity;

/// <summary>Generates the JSON sessions of a web shop, of about 400 bytes. Ids, tokens, times and addresses are random.</summary>
internal static class Sessions
{
    private static readonly string[] Locales = ["en-US", "de-DE", "fr-FR"];

    private static readonly string[] Browsers =
    [
        "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/131.0.0.0 Safari/537.36",
        "Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X) AppleWebKit/605.1.15 Version/18.1 Mobile/15E148 Safari/604.1",
        "Mozilla/5.0 (X11; Linux x86_64; rv:133.0) Gecko/20100101 Firefox/133.0",
    ];

    public static string Key(long number) => string.Create(CultureInfo.InvariantCulture, $"session:{number}");

    public static string Value(Random random)
    {
        var user = random.Next(1_000_000);
        var created = DateTime.UnixEpoch.AddSeconds(1_790_000_000 + random.Next(2_500_000));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{{\"userId\":{user},\"email\":\"user{user}@example.com\",\"roles\":[\"customer\"],"
            + $"\"locale\":\"{Locales[random.Next(Locales.Length)]}\",\"csrfToken\":\"{random.GetHexString(32, true)}\","
            + $"\"createdAt\":\"{created:s}Z\",\"ip\":\"10.{random.Next(256)}.{random.Next(256)}.{random.Next(256)}\","
            + $"\"userAgent\":\"{Browsers[random.Next(Browsers.Length)]}\","
            + $"\"cart\":[{{\"sku\":\"SKU-{random.Next(8192)}\",\"quantity\":{random.Next(1, 4)}}},"
            + $"{{\"sku\":\"SKU-{random.Next(8192)}\",\"quantity\":1}}]}}");
    }
}
