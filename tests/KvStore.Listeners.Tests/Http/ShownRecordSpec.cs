using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Http.Journals;

namespace KvStore.Listeners.Tests.Http;

public sealed class ShownRecordSpec
{
    [Theory]
    [InlineData("{\r\n  \"n\": 12345678901234567890\n}", 99, "json", "{\"n\": 12345678901234567890}")]
    [InlineData("\"\u009b2J\u202e\\ud800\"", 99, "json", "\"\\u009b2J\\u202e\\ud800\"")]
    [InlineData("{} {}", 99, "text", "{} {}")]
    [InlineData("", 99, "text", "")]
    [InlineData("1234", 2, "text", "12")]
    [InlineData("a\u20ac", 3, "text", "a")]
    [InlineData("\0", 99, "base64", "AA==")]
    public void A_payload_is_shown_as_JSON_only_if_all_of_it_is_JSON(string stored, int maxBytes, string format, string payload)
    {
        var value = new SerializedValue(-5, "Type", Encoding.UTF8.GetBytes(stored));
        var shown = ShownRecords.Of(Key.Of("a"), new SnapshotHeader(1, 0, default, 1), value.Encode().ToArray(), maxBytes);
        Assert.Equal((format, payload, maxBytes < 99), (shown.Format, shown.Payload, shown.Cut));
        Assert.Equal($"-5 Type {value.Bytes.Length}", $"{shown.Serializer} {shown.Manifest} {shown.Bytes}");
    }

    [Fact]
    public void A_malformed_event_is_shown_as_its_bytes() =>
        Assert.Equal("/w==", ShownRecords.Of(1, Key.Of("a"), new JournalEvent(1, [], new byte[] { 0xFF }), 99).Payload);
}
