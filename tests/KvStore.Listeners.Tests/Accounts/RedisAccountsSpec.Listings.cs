using KvStore.Listeners.Tests.Redis.Announcements;

namespace KvStore.Listeners.Tests.Accounts;

public sealed partial class RedisAccountsSpec
{
    [Theory]
    [InlineData("~listed:a* +@all", "^[+]listed:a listed:a[.]")]
    [InlineData("%R~listed:a* %W~listed:b* +@all", "^[+]listed:a listed:a[.]")]
    [InlineData("~listed:* +@all -keys", "No permissions to run the 'keys' command")]
    [InlineData("~listed:* +@all -scan", "No permissions to run the 'scan' command")]
    public void A_script_lists_only_what_its_account_may_list(string rules, string reply)
    {
        const string script = "local all = redis.call('KEYS', 'listed:*') local cursor = '0' repeat "
            + "local page = redis.call('SCAN', cursor, 'MATCH', 'listed:*') cursor = page[1] "
            + "for _, key in ipairs(page[2]) do all[#all + 1] = key end until cursor == '0' "
            + "return {ok = table.concat(all, ' ') .. '.'}";
        using var admin = node.Redis("admin");
        using var lister = node.Redis("admin");
        admin.Say("MSET listed:a 1 listed:b 1");
        Assert.Equal("+OK", admin.Say($"ACL SETUSER lister on >long-enough {rules}"));
        Assert.Equal("+OK", lister.Say("AUTH lister long-enough"));
        var listed = lister.Ask("EVAL", script, "0");
        admin.Say("DEL listed:a listed:b");
        admin.Say("ACL DELUSER lister");
        Assert.Matches(reply, listed);
    }
}
