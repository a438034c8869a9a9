domain: meet.example.org
login: {accounts: first/data/accounts, rooms: [{enter: users}]}
client: {title: Example Meetings}
